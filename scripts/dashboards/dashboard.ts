// A whole dashboard: its variables, and its panels in their places.

import { type Panel, SOURCE } from "./panels.ts";

export interface Dashboard {
  readonly uid: string;
  readonly title: string;
  readonly description: string;
  readonly variables: readonly Variable[];
  /** Sections, each of lines; the panels of a line share its width. */
  readonly sections: Readonly<Record<string, readonly (readonly Panel[])[]>>;
  readonly annotations?: readonly object[];
}

export type Variable = keyof typeof VARIABLES;

const WIDTH = 24;

/** Where the values of each variable come from. */
const VARIABLES = {
  broker: `label_values(odradek_build_info{cluster="$cluster"}, broker)`,
  topic: `label_values(kafka_log_log_size{cluster="$cluster"}, topic)`,
  partition:
    `label_values(kafka_log_log_size{cluster="$cluster",topic=~"$topic"}, partition)`,
  consumergroup: `label_values(kafka_consumergroup_members{cluster="$cluster"}, consumergroup)`,
};

/** The text of the file that Grafana reads. */
export function dashboardFile(dashboard: Dashboard): string {
  const { uid, title, description, variables, sections, annotations = [] } = dashboard;
  return `${
    JSON.stringify(
      {
        uid,
        title,
        description,
        tags: ["odradek", "kafka"],
        schemaVersion: 39,
        version: 1,
        editable: true,
        graphTooltip: 1,
        refresh: "10s",
        time: { from: "now-30m", to: "now" },
        timepicker: {},
        timezone: "browser",
        links: [{
          title: "Odradek",
          type: "dashboards",
          tags: ["odradek"],
          asDropdown: true,
          includeVars: true,
          keepTime: true,
          targetBlank: false,
          icon: "external link",
          tooltip: "",
          url: "",
        }],
        annotations: { list: annotations },
        templating: { list: [DATA_SOURCE, CLUSTER, ...variables.map(choice)] },
        panels: placed(sections),
      },
      null,
      2,
    )
  }\n`;
}

function placed(sections: Dashboard["sections"]): object[] {
  let id = 1;
  let y = 0;
  return Object.entries(sections).flatMap(([title, lines]) => {
    const row = {
      id: id++,
      type: "row",
      title,
      collapsed: false,
      gridPos: { x: 0, y: y++, w: WIDTH, h: 1 },
      panels: [],
    };
    const panels = lines.flatMap((line) => {
      const top = y;
      const h = Math.max(...line.map(({ height }) => height));
      y += h;
      return line.map(({ height: _, ...panel }, i) => {
        const x = Math.round(i * WIDTH / line.length);
        const w = Math.round((i + 1) * WIDTH / line.length) - x;
        return { id: id++, ...panel, gridPos: { x, y: top, w, h } };
      });
    });
    return [row, ...panels];
  });
}

const DATA_SOURCE = {
  name: "datasource",
  label: "Data source",
  type: "datasource",
  query: "prometheus",
  refresh: 1,
  hide: 0,
  includeAll: false,
  multi: false,
  // The one of grafana/provisioning/; where there is none of that name, Grafana takes another.
  current: { text: "Prometheus", value: "prometheus" },
  options: [],
};

/** One at a time. Where no series has the label it is empty, and an empty matcher finds them. */
const CLUSTER = {
  ...variable("cluster", "label_values(odradek_build_info, cluster)"),
  includeAll: false,
  multi: false,
  current: { text: "", value: "" },
};

/** Several or all. All brokers are those without the label too; all topics only those with it. */
function choice(name: Variable): object {
  return {
    ...variable(name, VARIABLES[name]),
    includeAll: true,
    allValue: name === "broker" ? ".*" : ".+",
    multi: true,
    current: { selected: true, text: ["All"], value: ["$__all"] },
  };
}

function variable(name: string, query: string): object {
  return {
    name,
    type: "query",
    datasource: SOURCE,
    query: { qryType: 1, query, refId: "PrometheusVariableQueryEditor-VariableQuery" },
    refresh: 2,
    regex: "",
    sort: 7,
    hide: 0,
    options: [],
  };
}
