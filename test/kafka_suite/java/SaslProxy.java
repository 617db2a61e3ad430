// Accepts plaintext connections, authenticates each with SASL/PLAIN, then forwards it unchanged.

package suite;

import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.List;
import org.apache.kafka.common.security.plain.PlainLoginModule;

final class SaslProxy {
  /** SaslHandshake version 0 with an empty client id. The token follows without a header. */
  private static final String HANDSHAKE = "\0\21" + "\0".repeat(8) + "\0\5PLAIN";

  private static final String PASSWORD = "test";

  final int nodePort = Ports.next();
  private final String user;
  private final ServerSocket server;

  SaslProxy(int port, String user) throws IOException {
    this.user = user;
    this.server = new ServerSocket(port, 50, InetAddress.getLoopbackAddress());
    Background.run(
        () -> {
          while (true) {
            Socket client = server.accept();
            Background.run(() -> forward(client));
          }
        });
  }

  String jaasConfig() {
    return "%s required user_%s=\"%s\";"
        .formatted(PlainLoginModule.class.getName(), user, PASSWORD);
  }

  private void forward(Socket client) throws IOException {
    try (client;
        var node = new Socket("127.0.0.1", nodePort)) {
      client.setTcpNoDelay(true);
      node.setTcpNoDelay(true);
      var in = new DataInputStream(node.getInputStream());
      var out = new DataOutputStream(new BufferedOutputStream(node.getOutputStream()));
      for (String frame : List.of(HANDSHAKE, "\0" + user + "\0" + PASSWORD)) {
        out.writeInt(frame.length());
        out.writeBytes(frame);
        out.flush();
        in.readNBytes(in.readInt());
      }
      Background.run(
          () -> {
            try (client) {
              in.transferTo(client.getOutputStream());
            }
          });
      client.getInputStream().transferTo(node.getOutputStream());
    }
  }

  void close() {
    try {
      server.close();
    } catch (IOException error) {
      throw new UncheckedIOException(error);
    }
  }
}
