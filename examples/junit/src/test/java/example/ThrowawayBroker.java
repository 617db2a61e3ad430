package example;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;

/** An empty broker for one test. It exits when it is closed, or with the JVM. */
record ThrowawayBroker(Process process, String bootstrapServers) implements AutoCloseable {
  private static final Pattern ADDRESS = Pattern.compile("\"bootstrapServers\":\"([^\"]+)\"");

  static ThrowawayBroker start(String... flags) throws IOException {
    var program = System.getProperty("os.name").startsWith("Windows") ? "odradek.cmd" : "odradek";
    var command = new ArrayList<>(List.of(program, "throwaway", "--exit-on-eof"));
    command.addAll(List.of(flags));
    var process = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
    var address = ADDRESS.matcher(String.valueOf(process.inputReader().readLine()));
    if (!address.find()) throw new IOException("The broker did not start: see its standard error");
    return new ThrowawayBroker(process, address.group(1));
  }

  @Override
  public void close() throws IOException, InterruptedException {
    process.getOutputStream().close();
    process.waitFor();
  }
}
