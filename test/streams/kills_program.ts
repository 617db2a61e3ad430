// An instance for kills.ts. Arguments: brokers, application id, options and shape as JSON.

import { connect } from "@odradek/client";
import { streams } from "@odradek/streams";
import { pipeline } from "../simulation/streams/pipeline.ts";

const [bootstrap = "", id = "", options = "{}", shape = ""] = process.argv.slice(2);
await using kafka = connect(bootstrap, {
  onWarning: ({ code, message }) => code !== "ODRADEK_DEAD_LETTER" && console.error(message),
});
const instance = streams(kafka, pipeline(id, JSON.parse(shape)), JSON.parse(options));
process.once("SIGTERM", () => void instance.close());
await instance.run({ deadLetters: `${id}.dead`, concurrency: 8, order: "key" });
