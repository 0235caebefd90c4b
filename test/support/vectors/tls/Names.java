import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.HexFormat;
import javax.security.auth.x500.X500Principal;

/** Answers each line of the input: a name in DER with its text, or a text with its validity. */
public class Names {
  public static void main(String[] arguments) throws Exception {
    HexFormat hex = HexFormat.of();
    PrintStream out = new PrintStream(System.out, false, "UTF-8");
    BufferedReader in = new BufferedReader(new InputStreamReader(System.in));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      byte[] bytes = hex.parseHex(line.substring(1));
      try {
        String text = line.charAt(0) == 'd'
            ? new X500Principal(bytes).getName()
            : "" + (new X500Principal(new String(bytes, "UTF-8")) != null);
        out.println(hex.formatHex(text.getBytes("UTF-8")));
      } catch (IllegalArgumentException e) {
        out.println("-");
      }
    }
    out.flush();
  }
}
