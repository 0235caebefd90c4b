package okapi;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import org.apache.curator.ensemble.fixed.FixedEnsembleProvider;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryUntilElapsed;

/**
 * Curator clients with the ensemble tracker. Usage: TrackerMain host:port,...
 *
 * For each line of input, every client writes. Then all connection strings that a tracker has ever adopted are printed.
 */
public final class TrackerMain {
    public static void main(String[] args) throws Exception {
        Set<String> adopted = new ConcurrentSkipListSet<>();
        List<CuratorFramework> clients = new ArrayList<>();
        for (int i = 0; i < 6; i++) {
            FixedEnsembleProvider provider = new FixedEnsembleProvider(args[0]) {
                @Override
                public void setConnectionString(String servers) {
                    adopted.add(servers);
                    super.setConnectionString(servers);
                }
            };
            CuratorFramework client = CuratorFrameworkFactory.builder()
                    .ensembleProvider(provider)
                    .retryPolicy(new RetryUntilElapsed(40_000, 100))
                    .build();
            client.start();
            clients.add(client);
        }
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in));
        while (input.readLine() != null) {
            for (CuratorFramework client : clients) {
                client.setData().forPath("/");
            }
            System.out.println("adopted " + String.join(" ", adopted));
        }
        System.exit(0);
    }
}
