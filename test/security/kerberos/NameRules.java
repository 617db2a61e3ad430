// Maps principals with Kafka's own rules. Each line of input has a principal and its rules,
// separated by tabs. Each line of output is "=" and the user name, or "rejected".

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import org.apache.kafka.common.security.kerberos.KerberosName;
import org.apache.kafka.common.security.kerberos.KerberosShortNamer;

public class NameRules {
  public static void main(String[] args) {
    new BufferedReader(new InputStreamReader(System.in)).lines()
        .forEach(line -> System.out.println(map(args[0], List.of(line.split("\t")))));
  }

  static String map(String realm, List<String> fields) {
    try {
      var namer = KerberosShortNamer.fromUnparsedRules(realm, fields.subList(1, fields.size()));
      return "=" + namer.shortName(KerberosName.parse(fields.get(0)));
    } catch (Exception error) {
      return "rejected";
    }
  }
}
