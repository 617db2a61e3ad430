// What every node is as a process, broker or controller: panels that two dashboards share.

import { byBroker, graph, of, type Panel, rate } from "./panels.ts";

export const PROCESS: readonly (readonly Panel[])[] = [
  [
    graph("Memory", [byBroker(of("process_resident_memory_bytes"))], { unit: "bytes" }),
    graph("CPU", [byBroker(rate("process_cpu_seconds_total"))], {
      about: "CPU cores in use",
    }),
    graph("Available Disk Space", [{
      expr: `min by (broker, dir) (${of("odradek_disk_free_bytes")})`,
      legend: "{{broker}} {{dir}}",
    }], { unit: "bytes" }),
    graph("Open File Descriptors", [byBroker(of("process_open_fds"))]),
  ],
];
