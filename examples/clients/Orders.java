// Writes a key and reads it back. Expects the client Secret mounted at /etcd.
// Needs io.etcd:jetcd-core.
import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

class Orders {
    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, StandardCharsets.UTF_8);
    }

    static String secret(String name) throws Exception {
        return Files.readString(Path.of("/etcd/", name));
    }

    public static void main(String[] args) throws Exception {
        var builder = Client.builder()
                .endpoints(secret("endpoints").split(","))
                .user(bytes(secret("username")))
                .password(bytes(secret("password")))
                .sslContext(ssl -> ssl.trustManager(new File("/etcd/ca.crt")));
        try (Client client = builder.build()) {
            var keys = client.getKVClient();
            keys.put(bytes("/orders/java"), bytes("paid")).get();
            System.out.println(keys.get(bytes("/orders/java")).get().getKvs().get(0).getValue());
        }
    }
}
