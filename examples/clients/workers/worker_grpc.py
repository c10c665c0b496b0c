"""A long-running service that holds a lease, writes and watches. Expects the client Secret mounted at /etcd.

Needs the PyPI packages etcd-sdk-python (imported as pyetcd) and protobuf, which etcd-sdk-python does not declare.
"""

import itertools
import os
import threading
import time
from contextlib import closing, nullcontext
from pathlib import Path
from urllib.parse import urlsplit

import grpc
import pyetcd
from pyetcd import etcdrpc
from pyetcd.exceptions import ConnectionTimeoutError, RevisionCompactedError

SECRET = Path(os.environ.get("ETCD_SECRET", "/etcd"))
PREFIX = os.environ.get("PREFIX", "/orders/")
PAUSE = int(os.environ.get("PAUSE_MS", "200")) / 1000
WORKAROUNDS = os.environ.get("WORKAROUNDS") != "off"
ALIVE, LATEST = PREFIX + "alive", PREFIX + "latest"
# etcd ignores this token while auth is off, and otherwise rejects it. The login then goes to a responsive member.
NO_TOKEN = "none"
# Workaround: the library blames a timeout on the member in use now, not the one that was called. Two threads can mark
# every member as failed: "No endpoint available and not failed". Let them take turns.
ONE_AT_A_TIME = threading.Lock() if WORKAROUNDS else nullcontext()

current = None  # The Connection in use.


def log(word, text=""):
    print(" ".join([word, *str(text).split()]) + "\n", end="", flush=True)


def describe(error):
    details = error.details() if isinstance(error, grpc.Call) else error
    return f"{type(error).__name__}: {details}"


class Connection:
    """The client for one version of the Secret."""

    def __init__(self, secret):
        self.secret, self.timeouts, self.login_lock = secret, 0, threading.Lock()
        tls = grpc.ssl_channel_credentials(*(secret[name].encode() for name in ["ca.crt", "tls.key", "tls.crt"]))
        options = [
            # Pings end a watch on a silent member.
            ("grpc.keepalive_time_ms", 10_000),
            ("grpc.keepalive_timeout_ms", 5000),
            ("grpc.http2.ping_timeout_ms", 5000),
            ("grpc.http2.max_pings_without_data", 0),
            ("grpc.max_reconnect_backoff_ms", 2000),
        ]
        # By default a failed member is avoided for 300 s, so a rolling restart would leave none to use.
        urls = map(urlsplit, secret["endpoints"].split(","))
        members = [pyetcd.Endpoint(url.hostname, url.port, creds=tls, time_retry=3, opts=options) for url in urls]
        # Workaround: the library's login fails with "authentication is not enabled" while auth is off, and does not
        # fail over to another member. Leave the login to run().
        has_password = "password" in secret
        login = {"user": secret["username"], "password": secret["password"]} if has_password and not WORKAROUNDS else {}
        self.client = pyetcd.MultiEndpointEtcd3Client(members, timeout=10, failover=True, **login)
        self.client.timeout = 1  # Only a login needs longer. After a timeout, the next call goes to another member.
        self.manages_token = has_password and WORKAROUNDS
        if self.manages_token:
            self.client.metadata = [("token", NO_TOKEN)]

    def run(self, action):
        metadata = self.client.metadata
        try:
            result = action(self.client)
            self.timeouts = 0
            return result
        except Exception as error:
            # Workaround: the library logs in only once. Calls then fail for ever with "invalid auth token", "revision
            # of auth store is old" (any user changed) or "etcd connection timeout" (a simple token after a restore).
            if self.manages_token:
                self.timeouts += isinstance(error, ConnectionTimeoutError)
                if any(text in describe(error) for text in ["invalid auth token", "revision of auth store is old"]):
                    self.log_in(metadata)
                elif self.timeouts >= 3:
                    self.timeouts, self.client.metadata = 0, [("token", NO_TOKEN)]
            raise

    def log_in(self, rejected):
        with self.login_lock:
            if self.client.metadata is rejected:  # Otherwise another thread has replaced the token.
                request = etcdrpc.AuthenticateRequest(name=self.secret["username"], password=self.secret["password"])
                self.client.metadata = [("token", self.client.authstub.Authenticate(request, timeout=10).token)]

    def close(self):
        self.client.close()  # Ends the open watches, which then resume on the new client.


def retry(action, connection=None, attempts=None):
    for attempt in itertools.count(1):
        try:
            return (connection or current).run(action)
        except Exception as error:
            if attempt == attempts:
                raise
            log("error", describe(error))
            time.sleep(min(0.05 * attempt, 1))


def connect_if_changed():
    global current
    # Resolve the kubelet's symlink once, so that all files come from the same version of the Secret.
    directory = (SECRET / "..data").resolve() if (SECRET / "..data").exists() else SECRET
    names = ["endpoints", "username", "password", "ca.crt", "tls.crt", "tls.key"]
    secret = {name: (directory / name).read_text() for name in names if (directory / name).exists()}
    if current and current.secret == secret:
        return
    new = Connection(secret)
    try:
        retry(lambda etcd: etcd.get(ALIVE), new, attempts=5)
    except Exception:
        new.close()
        raise
    old, current = current, new
    log("login", secret["username"])
    if old:
        old.close()


def follow_secret(connected):
    while True:
        try:
            connect_if_changed()
            connected.set()
        except Exception as error:
            log("error", describe(error))
        time.sleep(2)


def put(etcd, number):
    with ONE_AT_A_TIME:
        etcd.put(LATEST, str(number))


def keep_alive(lease):
    def refresh(etcd):
        with ONE_AT_A_TIME:
            return list(etcd.refresh_lease(lease))[0].TTL

    while retry(refresh) > 0:
        time.sleep(5)
    log("lost", "the lease expired or was revoked")
    os._exit(1)  # sys.exit() would end only this thread.


def watch(etcd, revision=0, timeout=None):
    """Yields each new version of LATEST from `revision` on (0: from now)."""
    if not WORKAROUNDS:
        events, cancel = etcd.watch(LATEST, start_revision=revision)
        try:
            yield from events
        finally:
            cancel()
        return
    # Workaround: the library's watches share one stream, which keeps its first token. When etcd refuses a watch with
    # "invalid auth token", the library reports success and no event ever arrives. Open one stream for each watch.
    create = etcdrpc.WatchCreateRequest(key=LATEST.encode(), start_revision=revision)
    requests = iter([etcdrpc.WatchRequest(create_request=create)])
    stream = etcdrpc.WatchStub(etcd.channel).Watch(requests, timeout=timeout, metadata=etcd.metadata)
    try:
        for response in stream:
            if response.compact_revision:
                raise RevisionCompactedError(response.compact_revision)
            if response.canceled:
                raise ConnectionError(response.cancel_reason)
            yield from (event.kv for event in response.events)
    finally:
        stream.cancel()


def follow_latest(revision):
    def resume(etcd):
        nonlocal revision
        try:
            for version in watch(etcd, revision):
                log("saw", version.value.decode())
                revision = version.mod_revision + 1
        except RevisionCompactedError as error:
            # Compacted events are gone. An application that caches keys must read them again here.
            revision = error.compacted_revision
            raise

    while True:
        retry(resume)


def watch_once(etcd):
    if not WORKAROUNDS:
        return etcd.watch_once(LATEST, timeout=5 + PAUSE)
    with closing(watch(etcd, timeout=5 + PAUSE)) as versions:
        return next(versions)


def register(etcd, lease):
    # The comparison keeps a retry from writing the key twice.
    is_written = etcd.transactions.value(ALIVE) == str(lease)
    etcd.transaction([is_written], success=[], failure=[etcd.transactions.put(ALIVE, str(lease), lease=lease)])
    return etcd.get_response(ALIVE).header.revision


def open_watches(due):
    while due.wait():
        due.clear()
        retry(watch_once)
        log("watched")


def start(function, *args):
    threading.Thread(target=function, args=args, daemon=True).start()


def main():
    connected, watch_due = threading.Event(), threading.Event()
    start(follow_secret, connected)
    connected.wait()
    lease = retry(lambda etcd: etcd.lease(30).id)
    start(keep_alive, lease)
    revision = retry(lambda etcd: register(etcd, lease))
    log("lease", lease)
    start(follow_latest, revision + 1)
    start(open_watches, watch_due)

    for number in itertools.count(1):
        retry(lambda etcd: put(etcd, number))
        log("wrote", number)
        if number % 25 == 0:
            watch_due.set()
        time.sleep(PAUSE)


if __name__ == "__main__":
    main()
