package okapi;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.ChildData;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.utils.ZKPaths;
import org.apache.zookeeper.CreateMode;

/** Busy clients, spread evenly over the servers. All compete for one lock, and one of each server has a cache. */
final class BusyClients {
    /** Only turns a hang into a message. A client needs 27 s to give up a frozen server. */
    static final int PATIENCE_MS = 90_000;
    private static final int HOLD_MS = 100;
    /** The first of these writes may have been committed before the wait began. */
    private static final int SETTLING_WRITES = 2;

    /** Violations of the guarantees, as paths or as counts. */
    record Audit(List<String> missingWrites, List<String> duplicatedWrites, int lockOverlaps, int staleCaches) {}

    private final List<BusyClient> clients = new ArrayList<>();
    private final Map<String, CuratorCache> cacheByServer = new HashMap<>();
    private final ExecutorService pool = Executors.newCachedThreadPool();
    private final List<Future<?>> loops = new ArrayList<>();
    private final AtomicInteger holders = new AtomicInteger();
    private final AtomicInteger lockOverlaps = new AtomicInteger();
    /** The caches follow only this client's writes. Reading those of all would saturate a small machine. */
    private final BusyClient cached;
    private volatile boolean isOver;

    BusyClients(String connectString, int count, int writeIntervalMs) throws Exception {
        List<CuratorFramework> curators = connectEvenly(connectString, count);
        String root = curators.get(0).create().withMode(CreateMode.PERSISTENT_SEQUENTIAL).forPath("/run-");
        for (CuratorFramework curator : curators) {
            clients.add(new BusyClient(curator, "client" + clients.size(), root));
        }
        Site.inThreads(count, index -> curators.get(0).create().forPath(clients.get(index).folder));
        cached = clients.get(count - 1);
        for (BusyClient client : clients) {
            cacheByServer.computeIfAbsent(
                    BusyClient.serverOf(client.curator), server -> CuratorCache.build(client.curator, cached.folder));
            InterProcessMutex mutex = new InterProcessMutex(client.curator, root + "/lock");
            repeat(() -> hold(mutex));
            repeat(() -> {
                client.write();
                Thread.sleep(writeIntervalMs);
            });
        }
        cacheByServer.values().forEach(CuratorCache::start);
    }

    /** Starts a client with Curator's default timeouts. */
    static CuratorFramework start(String connectString) {
        CuratorFramework curator = CuratorFrameworkFactory.newClient(connectString, new RetryForever(100));
        curator.start();
        return curator;
    }

    /** Waits until each client has written again and leads its latch. */
    void settle() throws Exception {
        Map<BusyClient, Integer> goals = new HashMap<>();
        clients.forEach(client -> goals.put(client, client.acknowledged().size() + SETTLING_WRITES));
        boolean isSettled = eventually(() -> {
            goals.entrySet().removeIf(goal -> goal.getKey().acknowledged().size() >= goal.getValue() && goal.getKey().leads());
            return goals.isEmpty();
        });
        Site.require(isSettled, "these clients write and lead again: " + goals.keySet());
    }

    List<BusyClient.Count> count() throws Exception {
        List<BusyClient.Count> counts = new ArrayList<>();
        for (BusyClient client : clients) {
            counts.add(client.count());
        }
        return counts;
    }

    /** Returns the epoch of a client's latest write. */
    long epoch() throws Exception {
        return cached.curator.checkExists().forPath(cached.folder).getPzxid() >>> 32;
    }

    /** Ends the work, compares its results with the tree, and closes the clients. */
    Audit finish() throws Exception {
        isOver = true;
        // Each waiter still gets the lock, unless a watch event was lost.
        Site.require(eventually(() -> loops.stream().allMatch(Future::isDone)), "each client gets the lock and its last reply");
        for (Future<?> loop : loops) {
            loop.get();
        }
        // A session reads its own writes, so no sync is needed.
        Set<String> stored = new HashSet<>();
        for (BusyClient client : clients) {
            stored.addAll(storedWrites(client));
        }
        List<String> missing = clients.stream()
                .flatMap(client -> client.acknowledged().stream())
                .filter(path -> !stored.contains(path))
                .toList();
        Set<String> prefixes = new HashSet<>();
        List<String> duplicated = stored.stream()
                .filter(path -> !prefixes.add(path.substring(0, path.lastIndexOf('-'))))
                .toList();
        Set<String> expected = storedWrites(cached);
        List<CuratorCache> stale = new ArrayList<>(cacheByServer.values());
        eventually(() -> {
            stale.removeIf(cache -> cachedWrites(cache).equals(expected));
            return stale.isEmpty();
        });
        cacheByServer.values().forEach(CuratorCache::close);
        Site.inThreads(clients.size(), index -> clients.get(index).close());
        pool.shutdown();
        return new Audit(missing, duplicated, lockOverlaps.get(), stale.size());
    }

    /** Repeats a check until it succeeds. Returns false if it has not within the patience. */
    static boolean eventually(Callable<Boolean> condition) throws Exception {
        long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(PATIENCE_MS);
        while (!condition.call()) {
            if (System.nanoTime() - deadline > 0) {
                return false;
            }
            Thread.sleep(20);
        }
        return true;
    }

    /** A stock client chooses its server at random, so those beyond a server's share are discarded. */
    private List<CuratorFramework> connectEvenly(String connectString, int count) throws Exception {
        int servers = connectString.split(",").length;
        int share = (count + servers - 1) / servers;
        Map<String, Integer> countByServer = new HashMap<>();
        List<CuratorFramework> kept = new ArrayList<>();
        boolean isComplete = eventually(() -> {
            List<CuratorFramework> candidates = new ArrayList<>();
            while (candidates.size() < Math.max(servers, count - kept.size())) {
                candidates.add(start(connectString));
            }
            for (CuratorFramework curator : candidates) {
                Site.require(curator.blockUntilConnected(PATIENCE_MS, TimeUnit.MILLISECONDS), "connected");
                if (kept.size() < count && countByServer.merge(BusyClient.serverOf(curator), 1, Integer::sum) <= share) {
                    kept.add(curator);
                } else {
                    pool.execute(curator::close);
                }
            }
            return kept.size() == count;
        });
        Site.require(isComplete, "each server accepts clients: " + countByServer);
        return kept;
    }

    private interface Step {
        void run() throws Exception;
    }

    private void repeat(Step step) {
        loops.add(pool.submit(() -> {
            while (!isOver) {
                step.run();
            }
            return null;
        }));
    }

    private void hold(InterProcessMutex mutex) throws Exception {
        mutex.acquire();
        if (holders.incrementAndGet() > 1) {
            lockOverlaps.incrementAndGet();
        }
        if (!isOver) {
            Thread.sleep(HOLD_MS);
        }
        holders.decrementAndGet();
        mutex.release();
    }

    private static Set<String> storedWrites(BusyClient client) throws Exception {
        return client.curator.getChildren().forPath(client.folder).stream()
                .map(name -> ZKPaths.makePath(client.folder, name))
                .collect(Collectors.toSet());
    }

    private Set<String> cachedWrites(CuratorCache cache) {
        return cache.stream().map(ChildData::getPath).filter(path -> !path.equals(cached.folder)).collect(Collectors.toSet());
    }
}
