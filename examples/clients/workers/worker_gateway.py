"""A long-running service that holds a lease, writes and watches. Expects the client Secret mounted at /etcd.

Uses etcd's JSON gateway, and needs the PyPI package requests. The gateway always needs a password, and with
tlsClientAuth a certificate without a common name.
"""

import base64
import itertools
import json
import os
import random
import ssl
import threading
import time
from contextlib import closing
from pathlib import Path

import requests

SECRET = Path(os.environ.get("ETCD_SECRET", "/etcd"))
PREFIX = os.environ.get("PREFIX", "/orders/")
PAUSE = int(os.environ.get("PAUSE_MS", "200")) / 1000
WORKAROUNDS = os.environ.get("WORKAROUNDS") != "off"
ALIVE, LATEST = PREFIX + "alive", PREFIX + "latest"
# etcd ignores this token while auth is off, and otherwise rejects it. The login then goes to a responsive member.
NO_TOKEN = "none"
# Workaround: after any user or role changes, a JWT gets status 400 "revision of auth store is old" instead of 401.
TOKEN_ERRORS = ["invalid auth token", *(["revision of auth store is old"] if WORKAROUNDS else [])]

current = None  # The Connection in use.


def log(word, text=""):
    print(" ".join([word, *str(text).split()]) + "\n", end="", flush=True)


def describe(error):
    return f"{type(error).__name__}: {error}"


def encode(text):
    return base64.b64encode(text.encode()).decode()


class EtcdError(Exception):
    pass


class TlsAdapter(requests.adapters.HTTPAdapter):
    """Keeps the certificates in memory. Given paths, requests would mix a new Secret into the old client."""

    def __init__(self, directory):
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        self.context.load_verify_locations(directory / "ca.crt")
        self.context.load_cert_chain(directory / "tls.crt", directory / "tls.key")
        super().__init__()

    def init_poolmanager(self, *args, **kwargs):
        super().init_poolmanager(*args, ssl_context=self.context, **kwargs)

    def cert_verify(self, *args):
        """The context verifies the member. The inherited method would add the public CAs to it."""


class Connection:
    """The client for one version of the Secret. It uses one member until that member fails."""

    def __init__(self, secret, directory):
        self.secret, self.token, self.timeouts, self.login_lock = secret, NO_TOKEN, 0, threading.Lock()
        self.urls = secret["endpoints"].split(",")
        self.member = random.randrange(len(self.urls))
        self.session = requests.Session()
        self.session.trust_env = False  # Ignore proxies and CA bundles that are meant for the internet.
        self.session.mount("https://", TlsAdapter(directory))

    def stream(self, method, body, timeout):
        """Yields the responses to one request: the gateway sends one JSON object per line."""
        url = f"{self.urls[self.member]}/v3/{method}"
        headers = {} if method == "auth/authenticate" else {"Authorization": self.token}
        with self.session.post(url, json=body, headers=headers, timeout=(1, timeout), stream=True) as response:
            if not response.ok:
                raise EtcdError(f"{response.status_code} {response.text}")
            for line in filter(None, response.iter_lines(chunk_size=None)):
                message = json.loads(line)
                if "error" in message:  # A stream can fail after its status 200.
                    raise EtcdError(message["error"])
                yield message.get("result", message)

    def call(self, method, timeout=1, **body):
        member = self.member
        try:
            (response,) = self.stream(method, body, timeout)
        except (requests.RequestException, EtcdError) as error:
            if not any(text in str(error) for text in TOKEN_ERRORS) and self.member == member:
                self.member = (member + 1) % len(self.urls)
            # Workaround: after a restore, etcd does not reject an old simple token. Calls end with "Read timed out".
            self.timeouts += isinstance(error, requests.Timeout)
            if WORKAROUNDS and self.timeouts >= 3:
                self.timeouts, self.token = 0, NO_TOKEN
            raise
        self.timeouts = 0
        return response

    def run(self, action):
        token = self.token
        try:
            return action(self)
        except EtcdError as error:
            if any(text in str(error) for text in TOKEN_ERRORS):
                self.log_in(token)
            raise

    def log_in(self, rejected):
        with self.login_lock:
            if self.token == rejected:  # Otherwise another thread has replaced the token.
                login = {"name": self.secret["username"], "password": self.secret["password"]}
                self.token = self.call("auth/authenticate", timeout=10, **login)["token"]

    def close(self):
        self.session.close()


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
    new = Connection(secret, directory)
    try:
        retry(lambda etcd: etcd.call("kv/range", key=encode(ALIVE)), new, attempts=5)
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


def keep_alive(lease):
    # The gateway sends 64-bit numbers as strings, and omits zeros.
    while int(retry(lambda etcd: etcd.call("lease/keepalive", ID=lease)).get("TTL", 0)) > 0:
        time.sleep(5)
    log("lost", "the lease expired or was revoked")
    os._exit(1)  # sys.exit() would end only this thread.


def watch(etcd, position):
    """Yields each new value of LATEST from position["next"] on (0: from now), and advances the position."""
    request = {"create_request": {"key": encode(LATEST), "start_revision": position["next"]}}
    # HTTP/1.1 has no pings, so only a timeout detects a silent member. A watch on a quiet key just starts again.
    with closing(etcd.stream("watch", request, timeout=10 + PAUSE)) as responses:
        for response in responses:
            # Compacted events are gone. An application that caches keys must read them again here.
            position["next"] = int(response.get("compact_revision", position["next"]))
            if response.get("canceled"):
                raise EtcdError(response.get("cancel_reason", "the watch's revision was compacted"))
            for event in response.get("events", []):
                position["next"] = int(event["kv"]["mod_revision"]) + 1
                yield base64.b64decode(event["kv"].get("value", "")).decode()


def follow_latest(position):
    def resume(etcd):
        with closing(watch(etcd, position)) as values:
            for value in values:
                log("saw", value)
                if etcd is not current:  # Closing a session does not end its open responses.
                    return

    while True:
        retry(resume)


def watch_once(etcd):
    with closing(watch(etcd, {"next": 0})) as values:
        return next(values)


def register(etcd, lease):
    # The comparison keeps a retry from writing the key twice.
    is_written = {"key": encode(ALIVE), "target": "LEASE", "result": "EQUAL", "lease": lease}
    put = {"request_put": {"key": encode(ALIVE), "value": encode(lease), "lease": lease}}
    return int(etcd.call("kv/txn", compare=[is_written], failure=[put])["header"]["revision"])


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
    lease = retry(lambda etcd: etcd.call("lease/grant", TTL=30))["ID"]
    start(keep_alive, lease)
    revision = retry(lambda etcd: register(etcd, lease))
    log("lease", lease)
    start(follow_latest, {"next": revision + 1})
    start(open_watches, watch_due)

    for number in itertools.count(1):
        retry(lambda etcd: etcd.call("kv/put", key=encode(LATEST), value=encode(str(number))))
        log("wrote", number)
        if number % 25 == 0:
            watch_due.set()
        time.sleep(PAUSE)


if __name__ == "__main__":
    main()
