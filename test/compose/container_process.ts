// Runs the image's command with the given folder as its root directory. Like a container, it then
// sees neither the host's mounts nor the host's data at Kafka's default paths.

import { startInContainer, startNode } from "../../packages/cli/launcher/container.mjs";

await startNode(startInContainer([], process.env, process.argv[2]));
