// An instance for kills.ts. Arguments: bootstrap servers, application id, options as JSON.

import { connect } from "@odradek/client";
import { streams, tumbling } from "@odradek/streams";
import { pipeline } from "../simulation/streams/pipeline.ts";

const [bootstrap = "", id = "", options = "{}"] = process.argv.slice(2);
await using kafka = connect(bootstrap, {
  onWarning: ({ code, message }) => code !== "ODRADEK_DEAD_LETTER" && console.error(message),
});
const instance = streams(
  kafka,
  pipeline(id, tumbling({ sizeMs: 20_000, graceMs: 10 })),
  JSON.parse(options),
);
process.once("SIGTERM", () => void instance.close());
await instance.run({ deadLetters: `${id}.dead` });
