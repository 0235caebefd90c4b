import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import org.apache.zookeeper.server.auth.KerberosName;

/**
 * Applies rules of auth_to_local as Apache ZooKeeper does. Each line of the input has rules, a tab and a principal. The line
 * of the same number in the output has the short name, or is empty if there is none.
 */
public final class ShortNames {
    private ShortNames() {}

    public static void main(String[] args) throws Exception {
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        StringBuilder output = new StringBuilder();
        for (String line = input.readLine(); line != null; line = input.readLine()) {
            String[] parts = line.split("\t");
            System.setProperty("zookeeper.security.auth_to_local", parts[0]);
            KerberosName.setConfiguration();
            output.append(shortNameOf(parts[1])).append('\n');
        }
        System.out.write(output.toString().getBytes(StandardCharsets.UTF_8));
        System.out.flush();
    }

    private static String shortNameOf(String principal) throws Exception {
        try {
            return new KerberosName(principal).getShortName();
        } catch (KerberosName.NoMatchingRule none) {
            return "";
        }
    }
}
