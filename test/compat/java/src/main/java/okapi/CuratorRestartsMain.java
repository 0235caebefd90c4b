package okapi;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.nodes.PersistentTtlNode;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.framework.state.ConnectionStateListener;
import org.apache.curator.framework.state.ConnectionStateListenerManagerFactory;
import org.apache.curator.framework.state.SessionConnectionStateErrorPolicy;
import org.apache.curator.framework.state.StandardConnectionStateErrorPolicy;
import org.apache.curator.retry.RetryForever;
import org.apache.zookeeper.AddWatchMode;
import org.apache.zookeeper.Watcher;

/**
 * Arguments: a server and a scenario. The test stops or starts that server when this program prints
 * `stop` or `start`, and then sends a line.
 */
public final class CuratorRestartsMain {
    private static final int PATIENCE_MS = 120_000;
    private static final int TTL_MS = 1000;
    private static final BufferedReader INPUT = new BufferedReader(new InputStreamReader(System.in));

    public static void main(String[] args) {
        CuratorFrameworkFactory.Builder builder = CuratorFrameworkFactory.builder()
                .connectString(args[0])
                .sessionTimeoutMs(8000)
                .connectionTimeoutMs(PATIENCE_MS)
                .retryPolicy(new RetryForever(100));
        try {
            switch (args[1]) {
                case "ttl": ttlNodes(builder.build()); break;
                case "policies": errorPolicies(builder); break;
                case "breaker": circuitBreaker(builder); break;
                default: throw new IllegalArgumentException(args[1]);
            }
            System.exit(0);
        } catch (Throwable error) {
            error.printStackTrace();
            System.exit(1);
        }
    }

    private static void ttlNodes(CuratorFramework client) throws Exception {
        client.start();
        ScheduledExecutorService running = Executors.newSingleThreadScheduledExecutor();
        ScheduledExecutorService held = heldUntil(new CountDownLatch(1));
        byte[] data = {};
        expires(client, "/a/own", true, new PersistentTtlNode(client, "/a/own", TTL_MS, data));
        expires(client, "/b/given", true, new PersistentTtlNode(client, running, "/b/given", TTL_MS, data, "touch", 2));
        expires(client, "/c/idle", false, new PersistentTtlNode(client, held, "/c/idle", TTL_MS, data, "touch", 2));
    }

    private static void expires(CuratorFramework client, String path, boolean isTouched, PersistentTtlNode node)
            throws Exception {
        BlockingQueue<String> events = watch(client, path);
        BlockingQueue<String> touches = watch(client, path + "/touch");
        node.start();
        expect(events, "NodeCreated");
        if (isTouched) {
            expect(touches, "NodeCreated");
        }
        node.close();
        expect(events, "NodeDeleted");
        if (isTouched) {
            expect(touches, "NodeDeleted");
        } else if (!touches.isEmpty()) {
            throw new AssertionError("touched: " + touches);
        }
    }

    private static BlockingQueue<String> watch(CuratorFramework client, String path) throws Exception {
        BlockingQueue<String> events = new LinkedBlockingQueue<>();
        Watcher watcher = event -> {
            if (List.of("NodeCreated", "NodeDeleted").contains(event.getType().name())) {
                events.add(event.getType().name());
            }
        };
        client.watchers().add().withMode(AddWatchMode.PERSISTENT).usingWatcher(watcher).forPath(path);
        return events;
    }

    private static void errorPolicies(CuratorFrameworkFactory.Builder builder) throws Exception {
        Candidate standard = new Candidate(
                builder.connectionStateErrorPolicy(new StandardConnectionStateErrorPolicy()).build(), "/standard");
        Candidate bySession = new Candidate(
                builder.connectionStateErrorPolicy(new SessionConnectionStateErrorPolicy()).build(), "/session");
        server("stop");
        expect(standard.seen, "SUSPENDED", "LOST");
        expect(bySession.seen, "SUSPENDED as leader", "LOST");
    }

    private static void circuitBreaker(CuratorFrameworkFactory.Builder builder) throws Exception {
        CountDownLatch isStable = new CountDownLatch(1);
        builder.connectionStateListenerManagerFactory(
                ConnectionStateListenerManagerFactory.circuitBreaking(new RetryForever(100), heldUntil(isStable)));
        Candidate candidate = new Candidate(builder.build(), "/breaker");
        for (int round = 0; round < 2; round++) {
            server("stop");
            expect(candidate.actual, "SUSPENDED", "LOST");
            server("start");
            expect(candidate.actual, "RECONNECTED");
        }
        isStable.countDown();
        expect(candidate.seen, "SUSPENDED", "LOST", "RECONNECTED");
        candidate.awaitLead();
    }

    /** A latch that leads, with the states of its connection and those that have reached the latch. */
    private static final class Candidate extends LeaderLatch implements ConnectionStateListener {
        final BlockingQueue<String> actual = new LinkedBlockingQueue<>();
        final BlockingQueue<String> seen = new LinkedBlockingQueue<>();

        Candidate(CuratorFramework client, String path) throws Exception {
            super(client, path);
            client.getConnectionStateListenable().addListener(this);
            client.start();
            expect(actual, "CONNECTED");
            start();
            awaitLead();
        }

        void awaitLead() throws InterruptedException {
            if (!await(PATIENCE_MS, TimeUnit.MILLISECONDS)) {
                throw new AssertionError("the latch does not lead");
            }
        }

        @Override
        protected void handleStateChange(ConnectionState state) {
            super.handleStateChange(state);
            if (state != ConnectionState.CONNECTED) {
                seen.add(state + (!state.isConnected() && hasLeadership() ? " as leader" : ""));
            }
        }

        @Override
        public void stateChanged(CuratorFramework client, ConnectionState state) {
            actual.add(state.name());
        }

        @Override
        public boolean doNotProxy() {
            return true;
        }
    }

    /** Returns an executor that runs nothing until the gate opens. */
    private static ScheduledExecutorService heldUntil(CountDownLatch gate) {
        ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
        executor.submit(() -> gate.await(1, TimeUnit.HOURS));
        return executor;
    }

    private static void expect(BlockingQueue<String> queue, String... all) throws InterruptedException {
        for (String expected : all) {
            String found = queue.poll(PATIENCE_MS, TimeUnit.MILLISECONDS);
            if (!expected.equals(found)) {
                throw new AssertionError("expected " + expected + ", found " + found);
            }
        }
    }

    private static void server(String action) throws Exception {
        System.out.println(action);
        INPUT.readLine();
    }
}
