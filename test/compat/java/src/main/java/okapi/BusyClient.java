package okapi;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.leader.LeaderLatchListener;
import org.apache.curator.framework.state.ConnectionState;
import org.apache.curator.utils.ZKPaths;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/** A Curator client that leads its own latch and writes steadily. It counts what an application would notice. */
final class BusyClient implements AutoCloseable {
    private static final Pattern SERVER = Pattern.compile("remoteserver:\\S*/(\\S+)");

    /** The present server (host:port), and the events since the previous count. */
    record Count(String server, int disconnects, int lostSessions, int lostLatches, int failedWrites, long longestWaitMs) {}

    final CuratorFramework curator;
    /** The parent of the client's writes. */
    final String folder;
    private final String name;
    private final LeaderLatch latch;
    private final List<String> acknowledged = new CopyOnWriteArrayList<>();
    private final AtomicInteger disconnects = new AtomicInteger();
    private final AtomicInteger lostSessions = new AtomicInteger();
    private final AtomicInteger lostLatches = new AtomicInteger();
    private final AtomicInteger failedWrites = new AtomicInteger();
    private final AtomicLong longestWaitMs = new AtomicLong();
    private int attempts;
    /** Start of the first attempt since the last acknowledged write; null if there is none. */
    private Long waitingSinceNanos;

    BusyClient(CuratorFramework curator, String name, String root) throws Exception {
        this.curator = curator;
        this.name = name;
        folder = ZKPaths.makePath(root, name);
        curator.getConnectionStateListenable().addListener((client, state) -> {
            if (state == ConnectionState.SUSPENDED) {
                disconnects.incrementAndGet();
            } else if (state == ConnectionState.LOST) {
                lostSessions.incrementAndGet();
            }
        });
        latch = new LeaderLatch(curator, ZKPaths.makePath(root, "latches", name));
        latch.addListener(new LeaderLatchListener() {
            @Override
            public void isLeader() {}

            @Override
            public void notLeader() {
                lostLatches.incrementAndGet();
            }
        });
        latch.start();
    }

    /** Returns host:port of the client's server, or "none". The client API has it only in this text. */
    static String serverOf(CuratorFramework curator) throws Exception {
        Matcher server = SERVER.matcher(curator.getZookeeperClient().getZooKeeper().toString());
        return server.find() ? server.group(1) : "none";
    }

    /** Creates a sequential child with a unique prefix. It bypasses Curator's retries, which would hide failures and add duplicates. */
    void write() throws Exception {
        String prefix = ZKPaths.makePath(folder, attempts++ + "-");
        if (waitingSinceNanos == null) {
            waitingSinceNanos = System.nanoTime();
        }
        try {
            ZooKeeper zk = curator.getZookeeperClient().getZooKeeper();
            String path = zk.create(prefix, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL);
            longestWaitMs.accumulateAndGet(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - waitingSinceNanos), Math::max);
            waitingSinceNanos = null;
            acknowledged.add(path);
        } catch (KeeperException failed) {
            failedWrites.incrementAndGet();
        }
    }

    /** Paths of the children whose creation was acknowledged. */
    List<String> acknowledged() {
        return acknowledged;
    }

    boolean leads() {
        return latch.hasLeadership();
    }

    Count count() throws Exception {
        return new Count(
                serverOf(curator),
                disconnects.getAndSet(0),
                lostSessions.getAndSet(0),
                lostLatches.getAndSet(0),
                failedWrites.getAndSet(0),
                longestWaitMs.getAndSet(0));
    }

    @Override
    public void close() throws Exception {
        latch.close();
        curator.close();
    }

    @Override
    public String toString() {
        return name + (leads() ? "" : " (without its latch)");
    }
}
