// Compares the schema formats and the serdes with other implementations.

import { runPeers } from "../libraries/run_peers.ts";
import { avroJava } from "./avro_java.ts";
import { protoc } from "./protoc.ts";
import { registryClients } from "./registry_clients.ts";

process.exit(await runPeers([avroJava, protoc, ...registryClients], 1000));
