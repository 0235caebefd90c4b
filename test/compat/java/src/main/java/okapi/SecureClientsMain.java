package okapi;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.ConnectStringParser;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;
import org.apache.zookeeper.client.ZKClientConfig;

/**
 * Connects clients and prints who they are for the server. Each line of the input is a client: `host:port`, and settings of
 * ZKClientConfig as `key=value` without `zookeeper.`, with tabs in between. The line of the same number in the output has the
 * identities of the client, or `rejected` if its first connection has failed.
 */
public final class SecureClientsMain {
    private SecureClientsMain() {}

    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        // With more at once, handshakes on a busy machine exceed the 10 s that Netty permits.
        ExecutorService pool = Executors.newFixedThreadPool(2);
        List<Future<String>> identities = new ArrayList<>();
        for (String line : input.lines().collect(Collectors.toList())) {
            identities.add(pool.submit(() -> identityOf(line.split("\t"))));
        }
        StringBuilder output = new StringBuilder();
        for (Future<String> identity : identities) {
            output.append(identity.get()).append('\n');
        }
        System.out.write(output.toString().getBytes(StandardCharsets.UTF_8));
        System.out.flush();
        System.exit(0);
    }

    private static String identityOf(String[] parts) throws Exception {
        ZKClientConfig config = new ZKClientConfig();
        for (int i = 1; i < parts.length; i++) {
            String[] setting = parts[i].split("=", 2);
            config.setProperty("zookeeper." + setting[0], setting[1]);
        }
        FirstConnection connection = new FirstConnection(parts[0]);
        try (ZooKeeper client =
                new ZooKeeper(parts[0], Site.PATIENCE_MS, event -> {}, false, connection, config)) {
            if (!connection.isAccepted.get(2L * Site.PATIENCE_MS, TimeUnit.MILLISECONDS)) {
                return "rejected";
            }
            client.exists("/", false);
            return client.whoAmI().stream()
                    .map(info -> info.getAuthScheme() + ":" + info.getUser())
                    .sorted()
                    .collect(Collectors.joining(" "));
        } catch (KeeperException error) {
            return error.code().toString();
        }
    }

    /** Tells whether the first connection leads to a session. The client has no event for one that does not. */
    private static final class FirstConnection implements HostProvider {
        final CompletableFuture<Boolean> isAccepted = new CompletableFuture<>();
        private final HostProvider hosts;
        private boolean isSecond;

        FirstConnection(String connectString) {
            hosts = new StaticHostProvider(new ConnectStringParser(connectString).getServerAddresses());
        }

        @Override
        public int size() {
            return hosts.size();
        }

        @Override
        public InetSocketAddress next(long spinDelay) {
            if (isSecond) {
                isAccepted.complete(false);
            }
            isSecond = true;
            return hosts.next(spinDelay);
        }

        @Override
        public void onConnected() {
            hosts.onConnected();
            isAccepted.complete(true);
        }

        @Override
        public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress current) {
            return hosts.updateServerList(servers, current);
        }
    }
}
