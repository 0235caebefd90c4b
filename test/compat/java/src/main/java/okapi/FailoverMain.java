package okapi;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.atomic.AtomicValue;
import org.apache.curator.framework.recipes.atomic.DistributedAtomicLong;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryNTimes;

/**
 * Curator's recipes while an ensemble loses its leader, again and again. Usage: FailoverMain host:port,...
 *
 * Works until there is a node /over. Whoever has the lock raises the number in /plain-curator, without any other protection.
 */
public final class FailoverMain {
    private static final int CLIENTS = 3;
    private static final String PLAIN = "/plain-curator";
    /** Sessions must outlive every change of the leader, on a loaded machine too. */
    private static final int SESSION_MS = 40_000;

    private final String connectString;
    private final List<CuratorFramework> open = new ArrayList<>();

    private FailoverMain(String connectString) {
        this.connectString = connectString;
    }

    interface Recipe {
        void run(List<CuratorFramework> clients) throws Exception;
    }

    public static void main(String[] args) throws Exception {
        System.exit(new FailoverMain(args[0]).run() ? 0 : 1);
    }

    private boolean run() throws Exception {
        client().create().forPath(PLAIN, Site.bytes(0));
        Map<String, Recipe> recipes = new LinkedHashMap<>();
        recipes.put("mutex", FailoverMain::mutex);
        recipes.put("leader-selector", FailoverMain::leaderSelector);
        recipes.put("atomic-long", FailoverMain::atomicLong);
        recipes.put("barrier", FailoverMain::barrier);
        ExecutorService pool = Executors.newCachedThreadPool();
        Map<String, Future<?>> running = new LinkedHashMap<>();
        for (Map.Entry<String, Recipe> recipe : recipes.entrySet()) {
            List<CuratorFramework> clients = new ArrayList<>();
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(client());
            }
            running.put(recipe.getKey(), pool.submit(() -> {
                recipe.getValue().run(clients);
                return null;
            }));
        }
        boolean isOk = true;
        for (Map.Entry<String, Future<?>> recipe : running.entrySet()) {
            try {
                recipe.getValue().get();
                System.out.println("ok - " + recipe.getKey());
            } catch (Exception error) {
                isOk = false;
                System.out.println("not ok - " + recipe.getKey() + ": " + String.valueOf(error).replaceAll("\\s+", " "));
            }
        }
        for (CuratorFramework client : open) {
            client.close();
        }
        return isOk;
    }

    private CuratorFramework client() throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.builder()
                .connectString(connectString)
                .sessionTimeoutMs(SESSION_MS)
                .connectionTimeoutMs(SESSION_MS)
                .retryPolicy(new RetryNTimes(600, 100))
                .build();
        client.start();
        open.add(client);
        return client;
    }

    private static boolean isOver(CuratorFramework client) throws Exception {
        return client.checkExists().forPath("/over") != null;
    }

    /** Lets the next read show what the other clients have written through other servers. */
    private static void catchUp(CuratorFramework client) throws Exception {
        CountDownLatch isSynced = new CountDownLatch(1);
        client.sync().inBackground((curator, event) -> isSynced.countDown()).forPath("/");
        isSynced.await();
    }

    /** A place where nobody may meet anybody. */
    private static final class Alone {
        private final AtomicInteger inside = new AtomicInteger();
        private final AtomicInteger visits = new AtomicInteger();
        private final AtomicInteger meetings = new AtomicInteger();

        void enter() {
            visits.incrementAndGet();
            if (inside.incrementAndGet() > 1) {
                meetings.incrementAndGet();
            }
        }

        void leave() {
            inside.decrementAndGet();
        }

        void check() {
            Site.require(visits.get() > 0, "somebody held it");
            Site.equal(meetings.get(), 0);
        }
    }

    private static void mutex(List<CuratorFramework> clients) throws Exception {
        Alone alone = new Alone();
        inThreads(clients, client -> {
            InterProcessMutex mutex = new InterProcessMutex(client, "/curator-mutex");
            while (!isOver(client)) {
                mutex.acquire();
                alone.enter();
                int value = Integer.parseInt(Site.text(client.getData().forPath(PLAIN)));
                client.setData().forPath(PLAIN, Site.bytes(value + 1));
                alone.leave();
                mutex.release();
            }
        });
        alone.check();
        catchUp(clients.get(0));
        Site.equal(Site.text(clients.get(0).getData().forPath(PLAIN)), String.valueOf(alone.visits.get()));
    }

    private static void leaderSelector(List<CuratorFramework> clients) throws Exception {
        Alone alone = new Alone();
        List<LeaderSelector> selectors = new ArrayList<>();
        for (CuratorFramework client : clients) {
            LeaderSelector selector = new LeaderSelector(client, "/curator-leader", new LeaderSelectorListenerAdapter() {
                @Override
                public void takeLeadership(CuratorFramework leader) throws Exception {
                    alone.enter();
                    try {
                        Thread.sleep(5);
                    } finally {
                        alone.leave();
                    }
                }
            });
            selector.autoRequeue();
            selector.start();
            selectors.add(selector);
        }
        inThreads(clients, client -> {
            while (!isOver(client)) {
                Thread.sleep(50);
            }
        });
        int visits = alone.visits.get();
        // Elections go on after the last change.
        Site.eventually(() -> alone.visits.get() > visits, "another leader");
        for (LeaderSelector selector : selectors) {
            selector.close();
        }
        alone.check();
    }

    private static void atomicLong(List<CuratorFramework> clients) throws Exception {
        Queue<Long> results = new ConcurrentLinkedQueue<>();
        inThreads(clients, client -> {
            DistributedAtomicLong number =
                    new DistributedAtomicLong(client, "/curator-long", new RetryNTimes(10_000, 5));
            while (!isOver(client)) {
                try {
                    AtomicValue<Long> result = number.increment();
                    if (result.succeeded()) {
                        results.add(result.postValue());
                    }
                } catch (Exception unanswered) {
                    // The addition may have been applied or not.
                }
            }
        });
        int done = results.size();
        Site.require(new HashSet<>(results).size() == done, "no two additions have the same result");
        catchUp(clients.get(0));
        long value = new DistributedAtomicLong(clients.get(0), "/curator-long", new RetryNTimes(10, 100)).get().postValue();
        Site.require(done > 0 && value >= done, done + " additions have led to " + value);
    }

    private static void barrier(List<CuratorFramework> clients) throws Exception {
        new DistributedBarrier(clients.get(0), "/curator-barrier").setBarrier();
        AtomicBoolean isRemoved = new AtomicBoolean();
        inThreads(clients, client -> {
            DistributedBarrier barrier = new DistributedBarrier(client, "/curator-barrier");
            if (client == clients.get(0)) {
                while (!isOver(client)) {
                    Thread.sleep(50);
                }
                isRemoved.set(true);
                barrier.removeBarrier();
            } else {
                // The server of this client can be behind that of the one that has created the barrier.
                catchUp(client);
                barrier.waitOnBarrier();
                Site.require(isRemoved.get(), "nobody passes before the barrier is removed");
            }
        });
    }

    interface ClientWork {
        void run(CuratorFramework client) throws Exception;
    }

    private static void inThreads(List<CuratorFramework> clients, ClientWork work) throws Exception {
        ExecutorService pool = Executors.newFixedThreadPool(clients.size());
        List<Future<?>> running = new ArrayList<>();
        for (CuratorFramework client : clients) {
            running.add(pool.submit(() -> {
                work.run(client);
                return null;
            }));
        }
        for (Future<?> one : running) {
            one.get();
        }
        pool.shutdown();
    }
}
