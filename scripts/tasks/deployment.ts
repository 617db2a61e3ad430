// Tasks that test the Compose files, a reverse proxy, the Helm chart and Strimzi.

import type { Task } from "./task.ts";

export const DEPLOYMENT_TASKS: readonly Task[] = [
  {
    name: "compose-pages",
    purpose: "Runs the Docker commands of the manual",
    module: "test/compose/pages.ts",
    usage: "[single] [cluster] [combined] [secured]",
    details: "Needs Chromium, and the ports 9090, 9092 to 9094 and 9480 to 9482.",
    needs: ["Docker"],
  },
  {
    name: "compose-check",
    purpose: "Kills and restarts the Compose cluster, and runs the other Compose files",
    module: "test/compose/main.ts",
    usage: "[cluster] [small] [apache] [registry] [tiered] [mirror]",
    needs: ["Docker"],
  },
  {
    name: "image-swap",
    purpose: "Runs the image in place of Kafka's images, and under Testcontainers",
    module: "test/compose/image/main.ts",
    usage: "[volumes] [empty] [commands] [security] [java] [node] [python] [go]",
    details: "First run `docker build -t odradek .`.",
    needs: ["Docker", "Kafka", "Python", "Go"],
  },
  {
    name: "compose-queries",
    purpose: "Checks every panel and alert on the Compose cluster, with a broker killed",
    module: "test/compose/queries.ts",
    needs: ["Docker"],
  },
  {
    name: "compose-secured",
    purpose: "Runs the nodes of docker-compose.secure.yml as processes, without Docker",
    module: "test/compose/secured_processes.ts",
    smoke: { runs: [""], seconds: 50 },
  },
  {
    name: "console-nginx",
    purpose: "Uses the console behind nginx, with TLS and a subpath",
    module: "test/console/nginx.ts",
    needs: ["Chromium", "nginx"],
    smoke: { runs: [""], seconds: 15 },
    scheduled: [""],
  },
  {
    name: "keycloak",
    purpose: "Checks permissions by group with Keycloak, three nodes, Chromium and the Java client",
    module: "test/console/keycloak/main.ts",
    needs: ["Chromium", "Kafka"],
    smoke: { coveredBy: "test/console/oidc/groups_test.ts" },
    scheduled: [""],
  },
  {
    name: "kubernetes-chart",
    purpose: "Runs the commands of docs/deploy/kubernetes.md",
    module: "test/kubernetes/chart/main.ts",
    usage: "[--cluster DIR] [CHAPTER …]",
    needs: ["Kubernetes"],
  },
  {
    name: "kubernetes-image",
    purpose: "Builds the image as a folder, for a cluster whose pods are local processes",
    module: "test/kubernetes/make_image.ts",
    usage: "FOLDER",
    needs: ["Kubernetes", "root"],
  },
  {
    name: "strimzi",
    purpose: "Runs the commands of docs/deploy/strimzi.md and typical resources under Strimzi",
    module: "test/kubernetes/strimzi/main.ts",
    usage: "--operator DIR [--java DIR] [--cluster DIR] [--namespace NAME] [PART …]",
    details: "Parts: page, tls, open, examples, or the name of an example. Uses the Java on PATH.",
    needs: ["Kubernetes"],
  },
];
