"""Writes a key and reads it back. Expects the client Secret mounted at /etcd.

Uses etcd's JSON gateway. A token is valid for ten minutes: a long-running client must log in again when it is rejected.
"""

import base64
import requests


def secret(name):
    with open(f"/etcd/{name}") as file:
        return file.read()


def encoded(text):
    return base64.b64encode(text.encode()).decode()


url = secret("endpoint")
etcd = requests.Session()


def ask(method, **body):
    answer = etcd.post(f"{url}/v3/{method}", json=body, verify="/etcd/ca.crt", timeout=10)
    answer.raise_for_status()
    return answer.json()


login = ask("auth/authenticate", name=secret("username"), password=secret("password"))
etcd.headers["Authorization"] = login["token"]
ask("kv/put", key=encoded("/orders/python"), value=encoded("paid"))
found = ask("kv/range", key=encoded("/orders/python"))
print(base64.b64decode(found["kvs"][0]["value"]).decode())
