// Metrics of this node's replica of the quorum, and of the metadata that it has applied.

import type { QuorumGauges } from "@odradek/controller";
import { FETCH_OF_FOLLOWER, type RequestCounts } from "@odradek/network";
import { BeginQuorumEpoch } from "@odradek/protocol/messages/begin_quorum_epoch";
import { EndQuorumEpoch } from "@odradek/protocol/messages/end_quorum_epoch";
import { Fetch } from "@odradek/protocol/messages/fetch";
import { FetchSnapshot } from "@odradek/protocol/messages/fetch_snapshot";
import { Vote } from "@odradek/protocol/messages/vote";
import { counter, type Family, gauge } from "../family.ts";
import type { Rates } from "../rates.ts";

const RAFT = "kafka_server_raftmetrics";
const CHANNEL = "kafka_server_raftchannelmetrics";
const CONTROLLER = "kafka_controller_kafkacontroller";
/** Rows of the request counters. Fetches of followers have a row of their own. */
const QUORUM_ROWS = [
  ...[Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch, FetchSnapshot].map(({ key }) => key),
  FETCH_OF_FOLLOWER,
];

export interface QuorumView {
  readonly gauges: QuorumGauges;
  readonly isController: boolean;
  /** Counts of requests from other replicas, by counter row. */
  readonly asked: (row: number) => RequestCounts | undefined;
  readonly rates: Rates;
  /** Monotonic ms. */
  readonly nowMs: number;
}

export function quorumFamilies(view: QuorumView): Family[] {
  const { gauges, isController } = view;
  if (gauges.state === "none") {
    // Until the replica has started, it is only known not to be active.
    const isKnown = ({ name }: Family) => name.endsWith("activecontrollercount");
    return isController ? controllerFamilies(gauges).filter(isKnown) : [];
  }
  const current = { labels: { current_state: gauges.state }, value: 1 };
  return [
    {
      name: `${RAFT}_current_state`,
      help: "Role of this node in the quorum.",
      type: "gauge",
      samples: [current],
    },
    ...([
      [
        "current_leader",
        "Id of the quorum leader known to this node; -1 if there is none.",
        "leaderId",
      ],
      ["current_vote", "Id of the node that this node voted for; -1 if there is none.", "votedId"],
      ["current_epoch", "The epoch of the quorum.", "epoch"],
      ["high_watermark", "High watermark of the metadata log.", "highWatermark"],
      ["log_end_offset", "Offset of the next metadata record.", "endOffset"],
      ["log_end_epoch", "Epoch of the last metadata record.", "lastEpoch"],
      ["number_of_voters", "Voters of the quorum.", "voters"],
      ["number_of_observers", "Observers known to the leader.", "observers"],
      ["commit_latency_avg", "Average commit latency of metadata records, in ms.", "commitMsMean"],
      [
        "commit_latency_max",
        "Maximum commit latency of metadata records over 30 seconds, in ms.",
        "commitMsMax",
      ],
    ] as const).map(([name, help, of]) => gauge(`${RAFT}_${name}`, help, measured(gauges, of))),
    ...rateFamilies(view),
    ...channelFamilies(view),
    counter(
      "odradek_raft_elections_total",
      "Quorum leader elections that this replica has observed.",
      gauges.value("elections"),
    ),
    counter(
      "odradek_raft_disk_stalls_total",
      "Operations on the metadata log that took longer than the quorum's fetch timeout.",
      gauges.value("diskStalls"),
    ),
    counter(
      "odradek_raft_withheld_votes_total",
      "Votes that this node withheld because its metadata log was restored or lost.",
      gauges.value("withheldVotes"),
    ),
    ...metadataErrorFamilies(view),
    ...(isController ? controllerFamilies(gauges) : []),
  ];
}

/** The gauges hold 0 for what has not been measured. */
function measured(gauges: QuorumGauges, name: Parameters<QuorumGauges["value"]>[0]): number {
  const value = gauges.value(name);
  switch (name) {
    case "commitMsMean":
    case "commitMsMax":
      return value || Number.NaN;
    case "partitions":
    case "offlinePartitions":
    case "notPreferredPartitions":
      return gauges.value("topics") > 0 && gauges.value("partitions") === 0 ? Number.NaN : value;
    default:
      return value;
  }
}

/** Unreadable state is the only error of replaying metadata that does not stop a controller. */
function metadataErrorFamilies({ gauges, isController }: QuorumView): Family[] {
  const help = "Values of Odradek's own state in the metadata that this node cannot read.";
  return [
    "odradek_metadata_unreadable_states",
    ...(isController ? [`${CONTROLLER}_metadataerrorcount`] : []),
  ].map((name) => gauge(name, help, gauges.value("unreadableStates")));
}

/** The rates of appended and fetched records. Others fetch what the leader appends. */
function rateFamilies({ gauges, rates, nowMs }: QuorumView): Family[] {
  const isLeader = gauges.state === "leader";
  const rate = rates.of("metadata records", gauges.value("endOffset"), nowMs);
  return [
    gauge(
      `${RAFT}_append_records_rate`,
      "Records that this leader appends, per second.",
      isLeader ? rate : 0,
    ),
    gauge(
      `${RAFT}_fetch_records_rate`,
      "Records that this replica fetches, per second.",
      isLeader ? 0 : rate,
    ),
  ];
}

function channelFamilies({ asked }: QuorumView): Family[] {
  const counts = QUORUM_ROWS.map((row) => asked(row)).filter((one) => one !== undefined);
  const sum = (of: (one: RequestCounts) => number): number =>
    counts.reduce((so, one) => so + of(one), 0);
  const requests = sum(({ versions }) => versions.reduce((all, one) => all + one, 0));
  return [
    counter(
      `${CHANNEL}_incoming_byte_total`,
      "Bytes of requests from other replicas.",
      sum((one) => one.bytesIn),
    ),
    counter(
      `${CHANNEL}_outgoing_byte_total`,
      "Bytes of responses to other replicas.",
      sum((one) => one.bytesOut),
    ),
    counter(`${CHANNEL}_request_total`, "Requests from other replicas.", requests),
    counter(`${CHANNEL}_response_total`, "Responses to other replicas.", requests),
  ];
}

function controllerFamilies(gauges: QuorumGauges): Family[] {
  return ([
    ["activecontrollercount", "1 if this node is the active controller.", "isActive"],
    ["activebrokercount", "Brokers that are registered and not fenced.", "brokers"],
    ["fencedbrokercount", "Brokers that are registered and fenced.", "fencedBrokers"],
    ["globaltopiccount", "Topics of the cluster.", "topics"],
    ["globalpartitioncount", "Partitions of the cluster.", "partitions"],
    ["offlinepartitionscount", "Partitions without a leader.", "offlinePartitions"],
    [
      "preferredreplicaimbalancecount",
      "Partitions whose leader is not the preferred replica.",
      "notPreferredPartitions",
    ],
  ] as const).map(([name, help, of]) => gauge(`${CONTROLLER}_${name}`, help, measured(gauges, of)))
    .concat(gauge(
      `${CONTROLLER}_lastappliedrecordoffset`,
      "Offset of the last metadata record that this controller has applied.",
      gauges.value("appliedEndOffset") - 1,
    ))
    .concat(counter(
      "kafka_controller_controllerstats_uncleanleaderelections_total",
      "Unclean leader elections by this controller.",
      gauges.value("uncleanElections"),
    ))
    .concat(gauge(
      "odradek_failover_seconds",
      "Time from the last broker failure until new leaders were elected; 0 if none has failed.",
      gauges.value("lastFailoverMs") / 1000,
    ));
}
