package okapi;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.cache.CuratorCacheListener;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderSelector;
import org.apache.curator.framework.recipes.leader.LeaderSelectorListenerAdapter;
import org.apache.curator.framework.recipes.locks.InterProcessLock;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.StandardLockInternalsDriver;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;

/**
 * Runs Curator's recipes on command. Usage: RecipesMain host:port,...
 *
 * <p>test/compat/recipes/recipe-process.ts describes the commands.
 */
public final class RecipesMain {
    /** A session must outlive every change of the leader, also on a loaded machine. */
    private static final int SESSION_MS = 120_000;

    private static final String ID = "Curator";
    private static final ObjectMapper JSON = new ObjectMapper();

    private final String servers;
    private final List<CuratorFramework> clients = new ArrayList<>();
    private final List<String> states = new CopyOnWriteArrayList<>();
    /** What `release` closes, by key. */
    private final Map<String, AutoCloseable> held = new ConcurrentHashMap<>();

    private RecipesMain(String servers) {
        this.servers = servers;
    }

    public static void main(String[] args) throws Exception {
        RecipesMain main = new RecipesMain(args[0]);
        // The commands of a key share a thread, because a mutex belongs to the thread that has acquired it.
        Map<String, ExecutorService> threads = new ConcurrentHashMap<>();
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            JsonNode command = JSON.readTree(line);
            threads.computeIfAbsent(command.path("key").asText(), key -> Executors.newSingleThreadExecutor())
                    .execute(() -> main.answer(command));
        }
        System.exit(0);
    }

    private void answer(JsonNode command) {
        ObjectNode reply = JSON.createObjectNode().set("id", command.get("id"));
        try {
            reply.set("result", JSON.valueToTree(run(command)));
        } catch (Throwable error) {
            reply.put("error", error.toString());
        }
        System.out.println(reply);
    }

    private Object run(JsonNode command) throws Exception {
        String path = command.path("path").asText();
        String key = command.path("key").asText();
        switch (command.get("op").asText()) {
            case "open":
                return open(command.get("count").asInt());
            case "states":
                return states;
            case "acquire":
                held.put(key, acquire(command.get("recipe").asText(), path));
                return null;
            case "release":
                held.remove(key).close();
                return null;
            case "leader":
                return leader(command.get("recipe").asText(), path);
            case "register":
                held.put(key, register(path, command.get("instance")));
                return null;
            case "instances":
                clients.get(0).getZookeeperClient().getZooKeeper().sync(path);
                return discovery(path).build().queryForInstances(command.get("name").asText());
            case "contend":
                return contend(path, command.get("ms").asLong());
            case "fill":
                return fill(key, path);
            case "heap":
                System.gc();
                return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
            default:
                throw new IllegalArgumentException(command.toString());
        }
    }

    private String open(int count) throws Exception {
        // Closing takes 100 ms for each client.
        if (!clients.isEmpty()) {
            Site.inThreads(clients.size(), index -> clients.get(index).close());
        }
        clients.clear();
        for (int i = 0; i < count; i++) {
            CuratorFramework client =
                    CuratorFrameworkFactory.newClient(servers, SESSION_MS, SESSION_MS, new RetryForever(50));
            client.getConnectionStateListenable().addListener((ignored, state) -> states.add(state.name()));
            client.start();
            clients.add(client);
        }
        for (CuratorFramework client : clients) {
            client.blockUntilConnected();
        }
        return count == 0
                ? null
                : "0x" + Long.toHexString(clients.get(0).getZookeeperClient().getZooKeeper().getSessionId());
    }

    private AutoCloseable acquire(String recipe, String path) throws Exception {
        CuratorFramework client = clients.get(0);
        switch (recipe) {
            case "lock":
                return acquire(new InterProcessMutex(client, path));
            case "read":
                return acquire(new InterProcessReadWriteLock(client, path).readLock());
            case "write":
                return acquire(new InterProcessReadWriteLock(client, path).writeLock());
            case "latch":
                LeaderLatch latch = new LeaderLatch(client, path, ID);
                latch.start();
                latch.await();
                return latch;
            case "selector":
                return select(client, path);
            default:
                throw new IllegalArgumentException(recipe);
        }
    }

    private static AutoCloseable acquire(InterProcessLock lock) throws Exception {
        lock.acquire();
        return lock::release;
    }

    private static AutoCloseable select(CuratorFramework client, String path) throws Exception {
        CountDownLatch leads = new CountDownLatch(1);
        CountDownLatch resigns = new CountDownLatch(1);
        LeaderSelector selector = new LeaderSelector(client, path, new LeaderSelectorListenerAdapter() {
            @Override
            public void takeLeadership(CuratorFramework ignored) throws Exception {
                leads.countDown();
                resigns.await();
            }
        });
        selector.setId(ID);
        selector.start();
        leads.await();
        return resigns::countDown;
    }

    private String leader(String recipe, String path) throws Exception {
        CuratorFramework client = clients.get(0);
        client.getZookeeperClient().getZooKeeper().sync(path);
        if (recipe.equals("latch")) {
            return new LeaderLatch(client, path).getLeader().getId();
        }
        return new LeaderSelector(client, path, new LeaderSelectorListenerAdapter() {
                    @Override
                    public void takeLeadership(CuratorFramework ignored) {}
                })
                .getLeader()
                .getId();
    }

    private ServiceDiscoveryBuilder<Object> discovery(String path) {
        return ServiceDiscoveryBuilder.builder(Object.class).client(clients.get(0)).basePath(path);
    }

    private AutoCloseable register(String path, JsonNode fields) throws Exception {
        ServiceInstance<Object> instance = ServiceInstance.builder()
                .name(fields.get("name").asText())
                .id(fields.get("id").asText())
                .address(fields.get("address").asText())
                .port(fields.get("port").asInt())
                .payload(JSON.treeToValue(fields.get("payload"), Object.class))
                .build();
        ServiceDiscovery<Object> discovery = discovery(path).thisInstance(instance).build();
        discovery.start();
        return discovery;
    }

    private int contend(String path, long ms) throws Exception {
        long deadline = System.nanoTime() + ms * 1_000_000;
        AtomicInteger holder = new AtomicInteger(-1);
        AtomicInteger handovers = new AtomicInteger();
        Site.inThreads(clients.size(), index -> {
            InterProcessMutex mutex = new InterProcessMutex(clients.get(index), path);
            while (System.nanoTime() - deadline < 0) {
                mutex.acquire();
                if (holder.getAndSet(index) != index) {
                    handovers.incrementAndGet();
                }
                mutex.release();
            }
        });
        return handovers.get();
    }

    private int fill(String key, String path) throws Exception {
        CuratorCache cache = CuratorCache.build(clients.get(0), path);
        CountDownLatch filled = new CountDownLatch(1);
        cache.listenable().addListener(CuratorCacheListener.builder().forInitialized(filled::countDown).build());
        cache.start();
        filled.await();
        held.put(key, cache);
        return cache.size();
    }
}
