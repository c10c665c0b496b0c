/** The parts of etcd's public gRPC API that this project uses. 64-bit integers are decimal strings, because lease IDs need all bits. */
import { parse, type Long, type Type } from "protobufjs";

/** A method whose request or response is not declared here uses `Empty`. */
const API = `syntax = "proto3";
message Empty {}
message Header { uint64 clusterId = 1; uint64 memberId = 2; int64 revision = 3; }
message KeyValue { bytes key = 1; int64 modRevision = 3; bytes value = 5; int64 lease = 6; }
message Event { bool isDelete = 1; KeyValue kv = 2; }
message StoredPut { bytes kv = 2; }
message StoredKey { bytes key = 1; int64 lease = 6; }
message StoredLease { int64 id = 1; int64 ttl = 2; }
message StoredUser { string name = 1; bytes hash = 2; repeated string roles = 3; UserOptions options = 4; }
message StoredRole { string name = 1; repeated bytes permissions = 2; }
message Permission { int32 type = 1; bytes key = 2; bytes rangeEnd = 3; }

message RangeRequest {
    bytes key = 1; bytes rangeEnd = 2; int64 limit = 3; int64 revision = 4;
    int32 sortTarget = 6; bool keysOnly = 8; bool countOnly = 9;
}
message RangeResponse { Header header = 1; repeated KeyValue kvs = 2; bool more = 3; int64 count = 4; }
message Put { bytes key = 1; bytes value = 2; int64 lease = 3; }
message Delete { bytes key = 1; bytes rangeEnd = 2; }
message Operation { oneof request { RangeRequest range = 1; Put put = 2; Delete remove = 3; TxnRequest txn = 4; } }
message Compare { int32 target = 2; bytes key = 3; oneof expected { int64 modRevision = 6; } }
message TxnRequest { repeated Compare compare = 1; repeated Operation success = 2; repeated Operation failure = 3; }
message Result { RangeResponse range = 1; TxnResponse txn = 4; }
message TxnResponse { Header header = 1; bool succeeded = 2; repeated Result results = 3; }
message CompactRequest { int64 revision = 1; bool physical = 2; }

message WatchCreate { bytes key = 1; bytes rangeEnd = 2; int64 startRevision = 3; bool fragment = 8; }
message WatchRequest { WatchCreate create = 1; }
message WatchResponse {
    Header header = 1; bool canceled = 4; int64 compactRevision = 5; string cancelReason = 6;
    bool fragment = 7; repeated bytes events = 11;
}

message LeaseGrantRequest { int64 ttl = 1; int64 id = 2; }
message LeaseRevokeRequest { int64 id = 1; }
message LeaseTimeToLiveRequest { int64 id = 1; bool keys = 2; }
message LeaseTimeToLiveResponse { int64 grantedTtl = 4; bytes lastKey = 5; }

message Member { string name = 2; repeated string peerUrls = 3; repeated string clientUrls = 4; bool isLearner = 5; }
message MemberListResponse { repeated Member members = 2; }
message HashKVRequest { int64 revision = 1; }
message HashKVResponse { Header header = 1; uint32 hash = 2; int64 compactRevision = 3; }
message StatusResponse { Header header = 1; string version = 2; int64 dbSize = 3; uint64 leader = 4; repeated string errors = 8; }
message SnapshotResponse { bytes blob = 3; }
message AlarmMember { uint64 memberId = 1; int32 alarm = 2; }
message AlarmRequest { int32 action = 1; uint64 memberId = 2; int32 alarm = 3; }
message AlarmResponse { repeated AlarmMember alarms = 2; }

message AuthenticateRequest { string name = 1; string password = 2; }
message AuthenticateResponse { string token = 2; }
message AuthStatusResponse { bool enabled = 2; uint64 authRevision = 3; }
message UserListResponse { repeated string names = 2; }
message UserGetRequest { string name = 1; }
message UserGetResponse { repeated string roles = 2; }
message RoleListResponse { repeated string names = 2; }
message RoleGetRequest { string name = 1; }
message RoleGetResponse { repeated bytes permissions = 2; }
message UserOptions { bool noPassword = 1; }
message UserAddRequest { string name = 1; string password = 2; UserOptions options = 3; }
message UserDeleteRequest { string name = 1; }
message UserChangePasswordRequest { string name = 1; string password = 2; string hash = 3; }
message UserGrantRoleRequest { string user = 1; string role = 2; }
message UserRevokeRoleRequest { string name = 1; string role = 2; }
message RoleAddRequest { string name = 1; }
message RoleDeleteRequest { string name = 1; }
message RoleGrantPermissionRequest { string name = 1; Permission permission = 2; }
`;

export interface Header {
    clusterId: string;
    memberId: string;
    revision: string;
}

export interface KeyValue {
    key: Buffer;
    modRevision: string;
    value: Buffer;
    /** The lease's ID, or "0" if the key has no lease. */
    lease: string;
}

export interface Event {
    isDelete: boolean;
    kv: KeyValue;
}

export interface Responses {
    "KV/Range": { header: Header; kvs: KeyValue[]; more: boolean; count: string };
    "KV/Txn": {
        header: Header;
        succeeded: boolean;
        results: { range?: Responses["KV/Range"]; txn?: Responses["KV/Txn"] }[];
    };
    "KV/Compact": unknown;
    "Watch/Watch": Record<"canceled" | "fragment", boolean> & {
        header: Header;
        compactRevision: string;
        cancelReason: string;
        /** The events stay encoded, so that they are stored as etcd sent them. */
        events: Buffer[];
    };
    "Lease/LeaseGrant": unknown;
    "Lease/LeaseRevoke": unknown;
    /** etcd sends the lease's keys as a repeated field. Declared as a single field, it decodes to the last key. */
    "Lease/LeaseTimeToLive": { grantedTtl: string; lastKey: Buffer };
    "Cluster/MemberList": { members: { name: string; peerUrls: string[]; clientUrls: string[]; isLearner: boolean }[] };
    "Maintenance/HashKV": { header: Header; hash: number; compactRevision: string };
    /** `errors` has the active alarms. */
    "Maintenance/Status": { header: Header; version: string; dbSize: string; leader: string; errors: string[] };
    "Maintenance/Snapshot": { blob: Buffer };
    "Maintenance/Defragment": unknown;
    "Maintenance/Alarm": { alarms: { memberId: string; alarm: number }[] };
    "Auth/Authenticate": { token: string };
    "Auth/AuthStatus": { enabled: boolean; authRevision: string };
    "Auth/AuthEnable": unknown;
    "Auth/AuthDisable": unknown;
    "Auth/UserList": { names: string[] };
    "Auth/UserGet": { roles: string[] };
    "Auth/RoleList": { names: string[] };
    "Auth/RoleGet": { permissions: Buffer[] };
    "Auth/UserAdd": unknown;
    "Auth/UserDelete": unknown;
    "Auth/UserChangePassword": unknown;
    "Auth/UserGrantRole": unknown;
    "Auth/UserRevokeRole": unknown;
    "Auth/RoleAdd": unknown;
    "Auth/RoleDelete": unknown;
    "Auth/RoleGrantPermission": unknown;
}

export type Method = keyof Responses;

const { root } = parse(API);

export const encode = (type: Type, value: object): Buffer => type.encode(type.fromObject(value)).finish() as Buffer;

export const decode = <T>(type: Type, bytes: Buffer): T =>
    type.toObject(type.decode(bytes), { longs: String, defaults: true }) as T;

export const messageType = (method: Method, direction: "Request" | "Response"): Type =>
    (root.get(`${method.split("/")[1]!}${direction}`) ?? root.get("Empty")) as Type;

const EVENT = root.lookupType("Event");
const STORED_PUT = root.lookupType("StoredPut");
export const decodeEvent = (bytes: Buffer): Event => decode<Event>(EVENT, bytes);

export const damageError = (what: string): Error => new Error(`the file is damaged: ${what}`);

/** A member's database has no hash, so its records may be anything. */
function decodingStored<T>(read: () => T): T {
    try {
        return read();
    } catch (error) {
        throw damageError(`a record cannot be decoded: ${(error as Error).message}`);
    }
}

/** Converts a KeyValue from a snapshot file to a watch event. A stored deletion lacks its revision, so pass `deletedAt`. */
export function storedEvent(kv: Buffer, deletedAt?: number): Buffer {
    const put = encode(STORED_PUT, { kv });
    return deletedAt === undefined
        ? put
        : encode(EVENT, { isDelete: true, kv: { key: decodeStoredKey(kv).key, modRevision: deletedAt } });
}

const STORED_KEY = root.lookupType("StoredKey");
const STORED_LEASE = root.lookupType("StoredLease");

/** A database has millions of keys and leases, and `decode` would spend most of the time on their decimal strings. */
const toBigInt = ({ high, low }: Long): bigint => (BigInt(high) << 32n) | BigInt(low >>> 0);

export function decodeStoredKey(bytes: Buffer): { key: Buffer; lease: bigint } {
    const { key, lease } = decodingStored(() => STORED_KEY.decode(bytes)) as unknown as { key: Buffer; lease: Long };
    if (key.length === 0) {
        throw damageError("a revision has no key");
    }
    return { key, lease: toBigInt(lease) };
}

export function decodeLease(bytes: Buffer): { id: bigint; ttl: number } {
    const { id, ttl } = decodingStored(() => STORED_LEASE.decode(bytes)) as unknown as { id: Long; ttl: Long };
    return { id: toBigInt(id), ttl: Number(toBigInt(ttl)) };
}

interface StoredUser {
    name: string;
    roles: string[];
    hash: Buffer;
    options: { noPassword: boolean } | null;
}

export const decodeUser = (bytes: Buffer): StoredUser =>
    decodingStored(() => decode(root.lookupType("StoredUser"), bytes));

export const decodeRole = (bytes: Buffer): { name: string; permissions: Buffer[] } =>
    decodingStored(() => decode(root.lookupType("StoredRole"), bytes));

/** `type` is 0 for read, 1 for write and 2 for both. `rangeEnd` is empty for a single key. */
export const decodePermission = (bytes: Buffer): { type: number; key: Buffer; rangeEnd: Buffer } =>
    decodingStored(() => decode(root.lookupType("Permission"), bytes));

/** The zero byte: as a key, the smallest possible one, and as a range end, no upper bound. */
export const NUL = Buffer.from([0]);
/** The `target` of a transaction's comparison that checks a key's mod revision. */
export const MOD_REVISION = 2;
