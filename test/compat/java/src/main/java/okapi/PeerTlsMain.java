package okapi;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLSocket;
import org.apache.zookeeper.common.QuorumX509Util;
import org.apache.zookeeper.common.SSLContextAndOptions;
import org.apache.zookeeper.common.ZKConfig;

/**
 * Makes the handshakes that ZooKeeper's server makes with other members. Each line of the input has
 * the host and port of another member, a port at which that member can be asked to connect, and
 * lines of the server's zoo.cfg. Each line of the output says whether the server connects there,
 * and whether it accepts the connection of that member.
 */
public final class PeerTlsMain {
  private static final int TIMEOUT_MS = 10_000;

  private PeerTlsMain() {}

  public static void main(String[] args) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.US_ASCII));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ");
      ZKConfig config = new ZKConfig();
      for (int at = 3; at < words.length; at++) {
        String[] setting = words[at].split("=", 2);
        config.setProperty("zookeeper." + setting[0], setting[1]);
      }
      try (QuorumX509Util util = new QuorumX509Util()) {
        SSLContextAndOptions context = util.createSSLContextAndOptions(config);
        boolean connects = connects(context, words[0], Integer.parseInt(words[1]));
        System.out.println("checked " + connects + " " + accepts(context, Integer.parseInt(words[2])));
      }
    }
  }

  private static boolean connects(SSLContextAndOptions context, String host, int port) throws IOException {
    SSLSocket socket = context.createSSLSocket();
    socket.connect(new InetSocketAddress(host, port), TIMEOUT_MS);
    return shakesHands(socket);
  }

  /** As UnifiedServerSocket, which reads the first bytes to tell TLS from plain text. */
  private static boolean accepts(SSLContextAndOptions context, int callBackPort) throws IOException {
    InetAddress loopback = InetAddress.getByName("127.0.0.1");
    try (ServerSocket server = new ServerSocket(0, 1, loopback);
        Socket request = new Socket(loopback, callBackPort)) {
      server.setSoTimeout(TIMEOUT_MS);
      request.getOutputStream().write(String.valueOf(server.getLocalPort()).getBytes(StandardCharsets.US_ASCII));
      Socket socket = server.accept();
      return shakesHands(context.createSSLSocket(socket, socket.getInputStream().readNBytes(5)));
    }
  }

  private static boolean shakesHands(SSLSocket socket) {
    try (socket) {
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(TIMEOUT_MS);
      socket.startHandshake();
      return true;
    } catch (IOException rejected) {
      return false;
    }
  }
}
