// A long-running service that holds a lease, writes a key and watches it, and follows changes to its client Secret.
// Needs io.etcd:jetcd-core.
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.Watch;
import io.etcd.jetcd.common.exception.CompactedException;
import io.etcd.jetcd.lease.LeaseKeepAliveResponse;
import io.etcd.jetcd.options.PutOption;
import io.etcd.jetcd.options.WatchOption;
import io.etcd.jetcd.support.Observers;
import io.etcd.jetcd.watch.WatchEvent;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;

class Worker {
    static final Map<String, String> ENV = System.getenv();
    static final boolean WORKAROUNDS = !"off".equals(ENV.get("WORKAROUNDS"));
    static final String PREFIX = ENV.getOrDefault("PREFIX", "/orders/");
    static final ByteSequence ALIVE = bytes(PREFIX + "alive");
    static final ByteSequence LATEST = bytes(PREFIX + "latest");

    static final AtomicInteger failedWrites = new AtomicInteger(); // consecutive
    static volatile Client client;
    static Map<String, String> currentSecret;

    public static void main(String[] args) throws Exception {
        long pause = Long.parseLong(ENV.getOrDefault("PAUSE_MS", "200"));
        repeat(Worker::followSecret);
        while (client == null) Thread.sleep(100);

        long lease = client.getLeaseClient().grant(30).get(20, SECONDS).getID();
        repeat(() -> keepAlive(lease));
        var alive = client.getKVClient().put(ALIVE, bytes("yes"), PutOption.builder().withLeaseId(lease).build()).get(20, SECONDS);
        System.out.println("lease " + lease);

        var next = new AtomicLong(alive.getHeader().getRevision() + 1);
        repeat(() -> watch(next, event -> {
            System.out.println("saw " + event.getKeyValue().getValue());
            return true;
        }));
        var watchIsDue = new Semaphore(0);
        repeat(() -> {
            watchIsDue.acquire();
            while (!watch(new AtomicLong(), event -> false)) Thread.sleep(100);
            watchIsDue.drainPermits();
            System.out.println("watched");
        });

        for (long n = 1; ; n++) {
            var value = bytes(Long.toString(n));
            // Give up quickly on a silent member: the library sends the next request to another one. The timeout does not
            // cancel the call, so a slow login still completes.
            while (!attempt(() -> client.getKVClient().put(LATEST, value).get(1, SECONDS))) failedWrites.incrementAndGet();
            failedWrites.set(0);
            System.out.println("wrote " + n);
            if (n % 25 == 0) watchIsDue.release();
            Thread.sleep(pause);
        }
    }

    /** Replaces the client when the Secret changes. The keep-alive and the watches then continue on the new client. */
    static void followSecret() throws Exception {
        if (client != null) Thread.sleep(1000);
        var secret = readSecret();
        // Workaround: the library does not log in again after a TimeoutException (an old simple token after a restore from
        // backup), nor after "etcdserver: user name is empty" (auth was turned on).
        boolean stuck = WORKAROUNDS && failedWrites.get() >= 3;
        if (secret.equals(currentSecret) && !stuck) return;
        Client old = client;
        try {
            client = connect(secret, secret.get("password"));
        } catch (Exception error) {
            // Workaround: while auth is off, a client with a password fails with "etcdserver: authentication is not enabled".
            if (!WORKAROUNDS || !describe(error).contains("authentication is not enabled")) throw error;
            client = connect(secret, null);
        }
        System.out.println("login " + secret.get("username"));
        currentSecret = secret;
        failedWrites.set(0);
        if (old != null) old.close();
    }

    static Map<String, String> readSecret() throws Exception {
        // Resolve the kubelet's symlink once, so that all files come from the same version of the Secret.
        Path directory = Path.of(ENV.getOrDefault("ETCD_SECRET", "/etcd"), "username").toRealPath().getParent();
        var secret = new HashMap<String, String>();
        for (String name : List.of("password", "username", "endpoints", "ca.crt", "tls.crt", "tls.key")) {
            Path file = directory.resolve(name);
            if (!name.equals("password") || Files.exists(file)) secret.put(name, Files.readString(file));
        }
        return secret;
    }

    /** Without a password, the certificate is the login. */
    static Client connect(Map<String, String> secret, String password) throws Exception {
        var builder = Client.builder()
                .endpoints(secret.get("endpoints").split(","))
                .sslContext(ssl -> ssl.trustManager(stream(secret.get("ca.crt")))
                        .keyManager(stream(secret.get("tls.crt")), stream(secret.get("tls.key"))))
                // By default, pings need 40 s to detect a silent member. They must do so within 20 s, because the lease is
                // renewed only when two thirds of its TTL are left.
                .keepaliveTime(Duration.ofSeconds(10))
                .keepaliveTimeout(Duration.ofSeconds(3))
                .keepaliveWithoutCalls(false) // etcd closes idle connections that send pings
                .retryDelay(50); // by default, a write waits 500 ms before it replaces an expired token
        if (password != null) builder.user(bytes(secret.get("username"))).password(bytes(password));
        Client etcd = builder.build();
        try {
            // build() does not contact etcd. Verify the client before it replaces one that works.
            etcd.getKVClient().get(ALIVE).get(10, SECONDS);
            return etcd;
        } catch (Exception error) {
            etcd.close();
            throw error;
        }
    }

    /** The library retries after errors. It gives up when etcd is unreachable for a whole TTL, but the lease can survive that. */
    static void keepAlive(long lease) throws Exception {
        Client etcd = client;
        var ended = new CountDownLatch(1);
        // An application that holds a lock must stop its work from onCompleted until the next renewal.
        var observer = Observers.<LeaseKeepAliveResponse>builder().onCompleted(ended::countDown).onError(error -> {
            if (describe(error).contains("requested lease not found")) {
                System.out.println("lost " + error.getMessage());
                System.exit(1);
            }
            onStreamError(etcd, error);
        });
        try (var renewals = etcd.getLeaseClient().keepAlive(lease, observer.build())) {
            await(ended, etcd);
        }
    }

    /** Watches from revision `next` (0 means now) and advances it. Returns true if `wantsMore` ended the watch. */
    static boolean watch(AtomicLong next, Predicate<WatchEvent> wantsMore) throws Exception {
        Client etcd = client;
        var ended = new CountDownLatch(1);
        var satisfied = new CountDownLatch(1);
        var listener = Watch.listener(response -> {
            for (var event : response.getEvents()) {
                if (!wantsMore.test(event)) {
                    satisfied.countDown();
                    ended.countDown();
                }
                next.set(event.getKeyValue().getModRevision() + 1);
            }
        }, error -> {
            // Compacted events are gone. An application that caches keys must read them again here.
            if (error instanceof CompactedException compacted) next.set(compacted.getCompactedRevision());
            onStreamError(etcd, error);
            // Workaround: after a user or role changes, a watch can fail with "etcd server failed to create watch id", and
            // the library neither resumes nor ends it. A resumed watch also skips events if it breaks again before it has
            // caught up. So replace the watch after every error.
            if (WORKAROUNDS) ended.countDown();
        }, ended::countDown);
        // A member that is cut off from the leader must end the watch, not keep it open without events.
        var options = WatchOption.builder().withRevision(next.get()).withRequireLeader(true).build();
        try (var watcher = etcd.getWatchClient().watch(LATEST, options, listener)) {
            await(ended, etcd);
        }
        return satisfied.getCount() == 0;
    }

    static void onStreamError(Client etcd, Throwable error) {
        if (etcd != client) return;
        System.out.println("error " + describe(error));
        // Workaround: a keep-alive retries with the same token after "etcdserver: invalid auth token" or "etcdserver: revision
        // of auth store is old", so an application that sends no other request loses its lease. A read replaces the token.
        if (WORKAROUNDS) etcd.getKVClient().get(ALIVE);
    }

    /** Waits until a stream ends or its client is replaced. */
    static void await(CountDownLatch ended, Client etcd) throws InterruptedException {
        while (etcd == client && !ended.await(200, MILLISECONDS)) {}
    }

    interface Task {
        void run() throws Exception;
    }

    static void repeat(Task task) {
        var thread = new Thread(() -> {
            while (true) {
                if (attempt(task)) LockSupport.parkNanos(MILLISECONDS.toNanos(100));
            }
        });
        thread.setDaemon(true);
        thread.start();
    }

    /** Logs a failure, and pauses so that the caller's retry does not spin. */
    static boolean attempt(Task task) {
        try {
            task.run();
            return true;
        } catch (Exception error) {
            System.out.println("error " + describe(error));
            LockSupport.parkNanos(MILLISECONDS.toNanos(100));
            return false;
        }
    }

    /** The library wraps etcd's message in several exceptions. */
    static String describe(Throwable error) {
        return error.getCause() == null ? error.toString().replace('\n', ' ') : describe(error.getCause());
    }

    static ByteSequence bytes(String text) {
        return ByteSequence.from(text, UTF_8);
    }

    static InputStream stream(String text) {
        return new ByteArrayInputStream(text.getBytes(UTF_8));
    }
}
