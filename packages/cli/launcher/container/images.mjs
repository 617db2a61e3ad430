// The images that Odradek's image can replace, and what their users rely on.

import { translateBitnami } from "./bitnami.mjs";

/**
 * @typedef {Record<string, string | undefined>} Environment
 *
 * @typedef {object} Start
 * @property {string[]} args what follows `odradek start`
 * @property {Environment} env
 * @property {string[]} notes for the log: what the user did not configure explicitly
 * @property {Record<string, string>} files private files to write first, by path
 *
 * @typedef {object} Image
 * @property {string} name
 * @property {string[]} dataDirs where it stores data if log.dirs is unset
 * @property {string} toolsDir
 * @property {string[]} scripts what a container's own command may run; docker/install adds them
 * @property {string[]} readyLines log texts for which tools wait
 * @property {(start: Start, root: string) => Start} [translate] adds the settings that its scripts
 *   imply, or throws what must be changed. The TLS variables of apache/kafka and cp-kafka also
 *   work outside a container, so base/texts/environment.ts reads those.
 */

export const OWN_DATA_DIR = "/var/lib/kafka/data";
const KAFKA_READY = ["Transitioning from RECOVERY to RUNNING", "Kafka Server started"];

/** @type {readonly Image[]} */
export const IMAGES = [
  {
    name: "apache/kafka",
    // The second is that of a container without any configuration.
    dataDirs: ["/tmp/kafka-logs", "/tmp/kraft-combined-logs"],
    toolsDir: "/opt/kafka/bin",
    scripts: ["/etc/kafka/docker/run", "/__cacert_entrypoint.sh"],
    readyLines: KAFKA_READY,
  },
  {
    name: "confluentinc/cp-kafka",
    dataDirs: [OWN_DATA_DIR],
    toolsDir: "/usr/bin",
    scripts: ["run", "configure", "ensure", "launch", "bash-config"]
      .map((name) => `/etc/confluent/docker/${name}`)
      .concat("/usr/bin/cub", "/usr/bin/ub"),
    readyLines: KAFKA_READY,
  },
  {
    name: "bitnami/kafka",
    dataDirs: ["/bitnami/kafka/data"],
    toolsDir: "/opt/bitnami/kafka/bin",
    scripts: ["entrypoint.sh", "setup.sh", "run.sh"]
      .map((name) => `/opt/bitnami/scripts/kafka/${name}`)
      .concat("/entrypoint.sh", "/run.sh"),
    readyLines: KAFKA_READY,
    translate: translateBitnami,
  },
];

export const DATA_DIRS = IMAGES.flatMap(({ dataDirs }) => dataDirs);
