// Writes a key and reads it back. Expects the client Secret mounted at /etcd.
const { readFileSync } = require("fs");
const { Etcd3 } = require("etcd3");

const secret = (name) => readFileSync(`/etcd/${name}`, "utf8");

async function main() {
    const client = new Etcd3({
        hosts: secret("endpoints").split(","),
        auth: { username: secret("username"), password: secret("password") },
        credentials: { rootCertificate: Buffer.from(secret("ca.crt")) },
    });
    await client.put("/orders/js").value("paid");
    console.log(await client.get("/orders/js"));
    client.close();
}

void main();
