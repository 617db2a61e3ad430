// The Maven artifacts with Kafka's tests. A test jar declares no dependencies, so they are listed.

const LIBRARIES = [
  "org.junit.jupiter:junit-jupiter:5.14.4",
  "org.junit.jupiter:junit-jupiter-api:5.14.4",
  "org.junit.platform:junit-platform-launcher:1.14.4",
  "org.mockito:mockito-core:5.23.0",
  "org.mockito:mockito-junit-jupiter:5.23.0",
  "org.hamcrest:hamcrest:3.0",
  "junit:junit:4.13.2",
  "org.bouncycastle:bcpkix-jdk18on:1.85",
  "org.bitbucket.b_c:jose4j:0.9.6",
  "org.apache.logging.log4j:log4j-slf4j-impl:2.25.1",
];

/** Kafka's Kerberos tests run this KDC in their JVM. */
const KDC = [
  "org.apache.directory.api:api-ldap-codec-standalone:1.0.0",
  ...[
    "core-api",
    "interceptor-kerberos",
    "protocol-shared",
    "protocol-kerberos",
    "protocol-ldap",
    "ldif-partition",
    "mavibot-partition",
    "jdbm-partition",
  ].map((name) => `org.apache.directory.server:apacheds-${name}:2.0.0-M24`),
];

const MODULES = [
  "kafka-clients",
  "kafka-server",
  "kafka-server-common",
  "kafka-metadata",
  "kafka-storage",
  "kafka-group-coordinator",
  "kafka-streams",
];

export function artifactsOf(release: string): string[] {
  const jars = (classifier: string, ...names: string[]): string[] =>
    names.map((name) => `org.apache.kafka:${name}:${release}${classifier}`);
  const specific = release.startsWith("4.3.")
    ? [
        ...jars("", "kafka-test-common-util"),
        ...jars(":test", "kafka-clients-integration-tests", "kafka-streams-integration-tests"),
        ...jars(":test", "connect-mirror", "connect-file"),
      ]
    : [
        ...jars(":test-fixtures", "kafka-raft", "kafka-storage-api", ...MODULES),
        ...jars(":test", "connect-runtime"),
        ...KDC,
      ];
  return [
    ...jars(
      "",
      "kafka_2.13",
      "kafka-tools",
      "kafka-test-common-runtime",
      "kafka-streams-test-utils",
    ),
    ...jars(":test", "kafka_2.13", "kafka-tools", ...MODULES),
    ...specific,
    ...LIBRARIES,
  ];
}
