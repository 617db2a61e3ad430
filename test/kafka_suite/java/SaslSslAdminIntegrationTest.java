// Runs Kafka's class of this name with SASL/PLAIN instead of Kerberos, which needs a KDC. Its
// tests are about ACLs and delegation tokens.

package suite;

import java.util.Properties;
import org.apache.kafka.common.security.auth.KafkaPrincipal;
import scala.Option;
import scala.collection.Seq;

public class SaslSslAdminIntegrationTest extends kafka.api.SaslSslAdminIntegrationTest {
  private static final String MECHANISM = "PLAIN";
  private static final Seq<String> MECHANISMS = Option.apply(MECHANISM).toList();

  @Override
  public KafkaPrincipal kafkaPrincipal() {
    return new KafkaPrincipal(KafkaPrincipal.USER_TYPE, "plain-admin");
  }

  @Override
  public void setUpSasl() {
    startSasl(jaasSections(MECHANISMS, Option.apply(MECHANISM), "KafkaServer"));
    superuserClientConfig()
        .put("sasl.jaas.config", jaasAdminLoginModule(MECHANISM, Option.empty()));
  }

  @Override
  public Option<Properties> serverSaslProperties() {
    return Option.apply(kafkaServerSaslProperties(MECHANISMS, MECHANISM));
  }

  @Override
  public Option<Properties> clientSaslProperties() {
    return Option.apply(kafkaClientSaslProperties(MECHANISM, false));
  }
}
