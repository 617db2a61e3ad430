// The allow-list for compose files and Kubernetes resources: the fields whose strings a report
// shows. A field that is missing here is hidden, which loses detail but never a secret.

const words = (text: string): ReadonlySet<string> => new Set(text.trim().split(/\s+/));

const KUBERNETES = words(`
  accessModes action address addresses apiGroup apiGroups apiVersion apiVersions architecture
  bootstrapServers class clusterId containerID controllerRevisionHash drop add effect finalizers
  fieldPath host hostname hosts image imageID ip kind level listeners maxSurge maxUnavailable medium
  message minAvailable name namespace nodeIds operation operations operator path patternType phase
  port protocol qosClass reason resource resourceNames resources roles scheme size sizeLimit state
  status subdomain subjects targetPort topologyKey type uid values verbs version whenDeleted
  whenScaled whenUnsatisfiable cidr except ipFamilies policyTypes kraftMetadata superUsers
  currentRevision updateRevision topics groupId labelSelector cpu memory storage divisor
  ephemeral-storage -Xms -Xmx username clientId
`);

/** Kubernetes names the fields for references, times and enumerations with these suffixes. */
const KUBERNETES_SUFFIX = /[a-z](Name|Path|Policy|Mode|Time|Timestamp|At|IPs?|Version|Affinity)$/;

const COMPOSE = words(`
  aliases cap_add cap_drop condition container_name cpus depends_on dns dockerfile driver
  env_file expose extends extra_hosts file hostname image interval ipv4_address links mem_limit
  mem_reservation memswap_limit mode network_mode networks platform ports profiles published
  pull_policy restart security_opt service shm_size source start_interval start_period
  stop_grace_period stop_signal subnet target timeout tmpfs user volumes working_dir
`);

export function isHarmlessField(name: string): boolean {
  return KUBERNETES.has(name) || COMPOSE.has(name) || KUBERNETES_SUFFIX.test(name);
}

/** Fields that hold a command line, as a list of words or as a string for a shell. */
export const COMMAND_FIELDS = words("command entrypoint args test");

/** Fields whose keys are chosen by the user, so that `name` or `path` means nothing there. */
export const SETTINGS_FIELDS = words(`
  environment env config data binaryData stringData args annotations labels options driver_opts
  additionalProperties javaSystemProperties httpHeaders volumeAttributes parameters
`);

/** Kubernetes restricts labels to short identifiers, and selectors cannot be read without them. */
export const LABEL_FIELDS = words("labels matchLabels selector nodeSelector");

/** Annotations that Kubernetes, Helm, Strimzi and the chart set, and that copy no configuration. */
const ANNOTATION = new RegExp(
  "^((deployment|pv|volume(\\.beta)?)\\.kubernetes\\.io/|(meta\\.)?helm\\.sh/|prometheus\\.io/|" +
    "strimzi\\.io/(?!.*hash)|odradek/fixed$)",
);

export function isHarmlessAnnotation(name: string): boolean {
  return ANNOTATION.test(name);
}
