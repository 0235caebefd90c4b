import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryOneTime;
import org.apache.zookeeper.ZooKeeperMain;

/** Runs commands of zkCli, and `curator PATH`, which deletes a subtree. See culprit.ts. */
public final class Culprit {
  private static final int TIMEOUT_MS = 120_000;

  public static void main(String[] args) {
    new BufferedReader(new InputStreamReader(System.in)).lines().forEach(line -> new Thread(() -> {
      String[] words = line.split(" ", 4);
      try {
        run(words[1], words[2], words[3]);
        System.out.println("done " + words[0]);
      } catch (Throwable error) {
        error.printStackTrace();
        System.exit(1);
      }
    }).start());
  }

  private static void run(String server, String pulse, String command) throws Exception {
    var builder = CuratorFrameworkFactory.builder().connectString(server).ensembleTracker(false)
        .sessionTimeoutMs(TIMEOUT_MS).connectionTimeoutMs(TIMEOUT_MS).retryPolicy(new RetryOneTime(0));
    try (var curator = builder.build()) {
      curator.start();
      curator.blockUntilConnected();
      var session = curator.getZookeeperClient().getZooKeeper();
      var heart = Executors.newSingleThreadScheduledExecutor();
      heart.scheduleWithFixedDelay(() -> session.setData(pulse, null, -1, null, null), 0, 100, TimeUnit.MILLISECONDS);
      if (command.startsWith("curator ")) {
        curator.delete().deletingChildrenIfNeeded().forPath(command.substring("curator ".length()));
      } else {
        new ZooKeeperMain(session).executeLine(command);
      }
      heart.shutdown();
    }
  }
}
