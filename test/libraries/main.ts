// Compares the broker with the libraries that Kafka and its clients use, on generated input.

import { codecs } from "./codecs.ts";
import { re2j } from "./re2j.ts";
import { runPeers } from "./run_peers.ts";

process.exit(await runPeers([codecs, re2j], 20_000));
