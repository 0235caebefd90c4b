package okapi;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.apache.curator.framework.CuratorFramework;
import org.apache.zookeeper.KeeperException;

/**
 * Runs busy Curator clients for a test that injects faults. Usage: BusyClientsMain host:port,...
 *
 * Reads one command per line, and answers each with a line of JSON. It exits at the first failure.
 * test/system/fault/ensemble/curator-clients.ts describes the commands.
 */
public final class BusyClientsMain {
    private final String connectString;
    private BusyClients clients;

    private BusyClientsMain(String connectString) {
        this.connectString = connectString;
    }

    public static void main(String[] args) {
        BusyClientsMain main = new BusyClientsMain(args[0]);
        ObjectMapper json = new ObjectMapper();
        try (BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                System.out.println(json.writeValueAsString(main.run(line.split(" "))));
            }
        } catch (Exception | AssertionError error) {
            error.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private Object run(String[] words) throws Exception {
        switch (words[0]) {
            case "open" -> clients = new BusyClients(connectString, Integer.parseInt(words[1]), Integer.parseInt(words[2]));
            case "settle" -> clients.settle();
            case "add" -> reconfigure(List.of(words[1]), List.of());
            case "remove" -> reconfigure(List.of(), List.of(words[1]));
            case "count" -> {
                return clients.count();
            }
            case "epoch" -> {
                return clients.epoch();
            }
            case "finish" -> {
                return clients.finish();
            }
            default -> throw new IllegalArgumentException("unknown command: " + words[0]);
        }
        return null;
    }

    /** Uses a session of its own, as an operator would. */
    private void reconfigure(List<String> joining, List<String> leaving) throws Exception {
        try (CuratorFramework admin = BusyClients.start(connectString)) {
            boolean isChanged = BusyClients.eventually(() -> {
                try {
                    admin.reconfig().joining(joining).leaving(leaving).forEnsemble();
                    return true;
                } catch (KeeperException.NewConfigNoQuorum | KeeperException.ReconfigInProgress notYet) {
                    return false;
                }
            });
            Site.require(isChanged, "the ensemble accepts the reconfiguration");
        }
    }
}
