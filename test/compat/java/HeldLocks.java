import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.leader.LeaderLatch;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.locks.InterProcessReadWriteLock;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreMutex;
import org.apache.curator.framework.recipes.locks.InterProcessSemaphoreV2;
import org.apache.curator.retry.RetryForever;

/** Three sessions queue up for Curator's locks. Prints their ids, and exits when its input ends. */
public final class HeldLocks {
    public static void main(String[] args) throws Exception {
        CuratorFramework a = client(args[0]);
        CuratorFramework b = client(args[0]);
        CuratorFramework c = client(args[0]);

        new InterProcessMutex(a, "/c/mutex").acquire();
        queue(a, "/c/mutex", () -> new InterProcessMutex(b, "/c/mutex").acquire());

        new InterProcessReadWriteLock(a, "/c/readers").readLock().acquire();
        new InterProcessReadWriteLock(b, "/c/readers").readLock().acquire();
        queue(a, "/c/readers", () -> new InterProcessReadWriteLock(c, "/c/readers").writeLock().acquire());
        queue(a, "/c/readers", () -> new InterProcessReadWriteLock(a, "/c/readers").readLock().acquire());

        InterProcessReadWriteLock both = new InterProcessReadWriteLock(a, "/c/writer");
        both.writeLock().acquire();
        queue(a, "/c/writer", () -> new InterProcessReadWriteLock(b, "/c/writer").readLock().acquire());
        both.readLock().acquire();

        new InterProcessSemaphoreV2(a, "/c/semaphore", 2).acquire();
        new InterProcessSemaphoreV2(b, "/c/semaphore", 2).acquire();
        queue(a, "/c/semaphore/leases", () -> new InterProcessSemaphoreV2(c, "/c/semaphore", 2).acquire());
        queue(a, "/c/semaphore/locks", () -> new InterProcessSemaphoreV2(a, "/c/semaphore", 2).acquire());

        new InterProcessSemaphoreMutex(a, "/c/single").acquire();
        queue(a, "/c/single/leases", () -> new InterProcessSemaphoreMutex(b, "/c/single").acquire());

        LeaderLatch latch = new LeaderLatch(a, "/c/latch", "first");
        latch.start();
        latch.await();
        queue(a, "/c/latch", () -> new LeaderLatch(b, "/c/latch", "second").start());

        System.out.printf("sessions 0x%x 0x%x 0x%x%n", idOf(a), idOf(b), idOf(c));
        System.in.read();
        System.exit(0);
    }

    private interface Attempt {
        void run() throws Exception;
    }

    /** Starts an attempt, and returns when it has created its znode below the path. */
    private static void queue(CuratorFramework client, String path, Attempt attempt) throws Exception {
        CountDownLatch created = new CountDownLatch(1);
        client.getZookeeperClient().getZooKeeper().getChildren(path, event -> created.countDown());
        new Thread(new FutureTask<>(() -> {
            attempt.run();
            return null;
        })).start();
        created.await();
    }

    private static CuratorFramework client(String servers) throws Exception {
        CuratorFramework client = CuratorFrameworkFactory.newClient(servers, new RetryForever(100));
        client.start();
        client.blockUntilConnected();
        return client;
    }

    private static long idOf(CuratorFramework client) throws Exception {
        return client.getZookeeperClient().getZooKeeper().getSessionId();
    }
}
