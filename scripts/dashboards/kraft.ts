// KRaft: the quorum that keeps the metadata, as each of its nodes sees it.

import type { Dashboard } from "./dashboard.ts";
import { byBroker, graph, of, type Panel, rate, stat, table } from "./panels.ts";
import { PROCESS } from "./process.ts";

const RAFT = "kafka_server_raftmetrics";
const CHANNEL = "kafka_server_raftchannelmetrics";

export const kraft: Dashboard = {
  uid: "odradek-kraft",
  title: "Odradek / KRaft",
  description: "The metadata quorum: leader, epoch and replication progress",
  variables: ["broker"],
  sections: {
    "Quorum": [
      [
        table("Current Raft State", { broker: "Node", current_state: "State" }, [{
          name: "Current",
          expr: `max by (broker, current_state) (${of(`${RAFT}_current_state`)}) == 1`,
        }]),
        state("Current Quorum Leader", "current_leader", "The leader as each node sees it"),
        state("Current Voted Leader", "current_vote", "Each node's vote; negative if none"),
      ],
      [
        stat("Current Quorum Epoch", `max(${of(`${RAFT}_current_epoch`)})`, {
          about: "Grows with each election",
        }),
        stat("Voters", `max(${of(`${RAFT}_number_of_voters`)})`),
        stat("Observers", `max(${of(`${RAFT}_number_of_observers`)})`),
        stat("High Watermark", `max(${of(`${RAFT}_high_watermark`)})`),
        stat("Log End Offset", `max(${of(`${RAFT}_log_end_offset`)})`),
      ],
    ],
    "Metadata log": [
      [
        state("Quorum Epoch by Node", "current_epoch"),
        state("High Watermark by Node", "high_watermark", "Metadata below it is committed"),
        state("Log End Offset by Node", "log_end_offset"),
      ],
      [
        state("Append Metadata Records Rate", "append_records_rate", "By the leader, per second"),
        state("Fetch Metadata Records Rate", "fetch_records_rate", "By followers, per second"),
        graph("Metadata Records Commit Latency", [
          ...["avg", "max"].map((kind) => ({
            expr: `max by (broker) (${of(`${RAFT}_commit_latency_${kind}`)})`,
            legend: `{{broker}} ${kind}`,
          })),
        ], { unit: "ms" }),
      ],
      [
        channel("Metadata Topic Incoming Bytes", "incoming_byte", "Bps"),
        channel("Metadata Topic Outgoing Bytes", "outgoing_byte", "Bps"),
        channel("Metadata Requests", "request", "reqps"),
        channel("Metadata Responses", "response", "reqps"),
      ],
    ],
    "Process": PROCESS,
  },
};

/** What each node says now, nodes that say nothing left out. */
function state(title: string, name: string, about?: string): Panel {
  return {
    ...graph(
      title,
      [{ expr: `max by (broker) (${of(`${RAFT}_${name}`)})`, legend: "{{broker}}" }],
      about === undefined ? {} : { about },
    ),
    height: 9,
  };
}

function channel(title: string, name: string, unit: string): Panel {
  return graph(title, [byBroker(rate(`${CHANNEL}_${name}_total`))], { unit });
}
