package okapi;

import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Properties;
import java.util.TreeSet;

/**
 * Reads properties files as ZooKeeper's server does: a file in Base64 on each line of the input, its trimmed keys and values
 * in Base64 on the same line of the output, or ! if Java does not accept it.
 */
public final class PropertiesMain {
  private PropertiesMain() {}

  public static void main(String[] args) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
    StringBuilder output = new StringBuilder();
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      output.append(entriesOf(Base64.getDecoder().decode(line))).append('\n');
    }
    System.out.print(output);
  }

  private static String entriesOf(byte[] file) throws Exception {
    Properties properties = new Properties();
    try {
      properties.load(new ByteArrayInputStream(file));
    } catch (IllegalArgumentException malformedEscape) {
      return "!";
    }
    TreeSet<String> entries = new TreeSet<>();
    for (Map.Entry<Object, Object> entry : properties.entrySet()) {
      entries.add(encoded(entry.getKey()) + ":" + encoded(entry.getValue()));
    }
    return String.join(" ", entries);
  }

  private static String encoded(Object text) {
    return Base64.getEncoder().encodeToString(text.toString().trim().getBytes(StandardCharsets.UTF_8));
  }
}
