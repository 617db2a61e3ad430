// An S3 bucket in memory, without multipart uploads or authentication. Each broker has its own
// port, because tests check which one uploads or deletes a segment.

package suite;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

final class Bucket {
  static final String NAME = "tests";

  interface Observer {
    /** `bytes` is null after a deletion. */
    void changed(String key, byte[] bytes) throws Exception;
  }

  private record Response(int status, String headers, byte[] body) {
    Response(int status, String body) {
      this(status, "", body.getBytes());
    }
  }

  private final Map<String, byte[]> objects = new TreeMap<>();

  /** The JDK's HTTP server starts threads that Kafka's leak detector reports. */
  ServerSocket listen(Observer observer) throws IOException {
    var server = new ServerSocket(Ports.next(), 100, InetAddress.getLoopbackAddress());
    Background.run(
        () -> {
          while (true) {
            Socket socket = server.accept();
            Background.run(() -> serve(socket, observer));
          }
        });
    return server;
  }

  private void serve(Socket socket, Observer observer) throws IOException {
    try (socket) {
      var in = new BufferedInputStream(socket.getInputStream());
      String head = readHead(in);
      byte[] body = in.readNBytes(Integer.parseInt("0" + find("\ncontent-length: (\\d+)", head)));
      Response response;
      try {
        response = respond(head, body, observer);
      } catch (Exception error) {
        error.printStackTrace();
        response = new Response(500, "");
      }
      String format = "HTTP/1.1 %d \r\nConnection: close\r\nContent-Length: %d\r\n%s\r\n";
      var out = socket.getOutputStream();
      out.write(
          format.formatted(response.status, response.body.length, response.headers).getBytes());
      out.write(response.body);
    }
  }

  private static String readHead(InputStream in) throws IOException {
    var head = new StringBuilder();
    while (head.indexOf("\r\n\r\n", head.length() - 4) < 0) {
      int next = in.read();
      if (next < 0) throw new EOFException();
      head.append((char) next);
    }
    return head.toString();
  }

  private synchronized Response respond(String head, byte[] body, Observer observer)
      throws Exception {
    String[] words = head.split(" ");
    URI uri = URI.create(words[1]);
    String key = find("^/" + NAME + "/(.*)", uri.getPath());
    switch (words[0]) {
      case "GET":
        return key.isEmpty() ? list(find("prefix=([^&]*)", uri.getQuery())) : read(key, head);
      case "PUT":
        if (objects.put(key, body) == null) observer.changed(key, body);
        return new Response(200, "");
      case "DELETE":
        if (objects.remove(key) != null) observer.changed(key, null);
        return new Response(204, "");
      default:
        return new Response(501, "");
    }
  }

  private Response list(String prefix) {
    String entry = "<Contents><Key>%s</Key><Size>%d</Size></Contents>";
    String page = "<ListBucketResult><IsTruncated>false</IsTruncated>%s</ListBucketResult>";
    String entries =
        objects.keySet().stream()
            .filter(key -> key.startsWith(prefix))
            .map(key -> entry.formatted(key, objects.get(key).length))
            .collect(Collectors.joining());
    return new Response(200, page.formatted(entries));
  }

  private Response read(String key, String head) {
    byte[] bytes = objects.get(key);
    if (bytes == null) return new Response(404, "<Error><Code>NoSuchKey</Code></Error>");
    String[] range = find("\nrange: bytes=(\\S+)", head).split("-");
    int first = Integer.parseInt(range[0]);
    int last = Math.min(Integer.parseInt(range[1]), bytes.length - 1);
    String header = "Content-Range: bytes %d-%d/%d\r\n".formatted(first, last, bytes.length);
    return new Response(206, header, Arrays.copyOfRange(bytes, first, last + 1));
  }

  private static String find(String pattern, String text) {
    var matcher = Pattern.compile(pattern, Pattern.CASE_INSENSITIVE).matcher(text);
    return matcher.find() ? matcher.group(1) : "";
  }
}
