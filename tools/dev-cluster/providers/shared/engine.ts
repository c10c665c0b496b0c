// Sends a provider's messages to the engine, which displays them under the resource that they concern.
import * as grpc from "@grpc/grpc-js";
import * as services from "@pulumi/pulumi/proto/engine_grpc_pb";
import { LogRequest, LogSeverity } from "@pulumi/pulumi/proto/engine_pb";

export type Severity = "info" | "warning" | "error";

const SEVERITIES: Record<Severity, LogSeverity> = {
    info: LogSeverity.INFO,
    warning: LogSeverity.WARNING,
    error: LogSeverity.ERROR,
};

interface LogClient {
    log(request: LogRequest, callback: (error: grpc.ServiceError | null) => void): void;
}

type LogClientConstructor = new (address: string, credentials: grpc.ChannelCredentials) => LogClient;

export interface EngineLog {
    /** Logs a permanent message. */
    log(severity: Severity, urn: string, message: string): Promise<void>;
    /** Logs a progress message, which the next one replaces. */
    status(severity: Severity, urn: string, message: string): Promise<void>;
}

/** `address` is called for every message, because the engine may supply its address late, through Attach. */
export function engineLog(address: () => string | undefined): EngineLog {
    let client: LogClient | undefined;
    const connect = (): LogClient | undefined => {
        const known = address();
        if (!client && known) {
            const Client = (services as unknown as { EngineClient: LogClientConstructor }).EngineClient;
            client = new Client(known, grpc.credentials.createInsecure());
        }
        return client;
    };
    const send = (severity: Severity, urn: string, message: string, ephemeral: boolean): Promise<void> =>
        new Promise((resolve) => {
            const request = new LogRequest();
            request.setSeverity(SEVERITIES[severity]);
            request.setUrn(urn);
            request.setMessage(message);
            request.setEphemeral(ephemeral);
            const connected = connect();
            if (!connected) {
                return resolve();
            }
            // A lost log message must not fail the operation.
            connected.log(request, () => resolve());
        });
    return {
        log: (severity, urn, message) => send(severity, urn, message, false),
        status: (severity, urn, message) => send(severity, urn, message, true),
    };
}
