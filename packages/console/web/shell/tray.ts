// The corner of the screen with running tasks and the confirmation of the last action.

import type { VNode } from "preact";
import { useEffect, useState } from "preact/hooks";
import type { TaskStatus } from "../../server/tasks.ts";
import { iconButton, textButton } from "../components/basics.ts";
import { commandBlock } from "../components/code.ts";
import { toast } from "../components/dialog.ts";
import { meter } from "../components/graphics.ts";
import { icon } from "../components/icons.ts";
import { followUps } from "../components/plan_dialog.ts";
import { call, refreshAll, useQuery } from "../lib/api.ts";
import { div, p, span, strong } from "../lib/dom.ts";
import { bytes, count } from "../lib/format.ts";
import { useShared } from "../lib/store.ts";

const TOAST_MS = 4000;
const ICONS = { done: "ok", failed: "error", stopped: "warning", cancelled: "warning" } as const;

function taskCard(task: TaskStatus): VNode {
  const { id, title, command, state, message, warnings, progress } = task;
  const dismiss = () => void call("tasks.dismiss", { id }).finally(refreshAll);
  const isRunning = state === "running";
  const amount = progress?.unit === "bytes" ? bytes : count;
  return div(
    { class: `task ${state}`, key: id },
    isRunning ? span("spinner") : icon(ICONS[state]),
    div(
      "task-text",
      strong("", title),
      [message, ...warnings].map((text) => p("muted", text)),
      (state === "stopped" || state === "failed") && commandBlock(command),
      isRunning &&
        progress && [
          meter(progress.done / (progress.total || 1)),
          p("muted", `${amount(progress.done)} of ${amount(progress.total)}`),
        ],
    ),
    isRunning
      ? textButton("Stop", dismiss, { kind: "quiet" })
      : iconButton("close", "Dismiss", dismiss),
  );
}

export function Tray(): VNode {
  const [isBusy, setBusy] = useState(false);
  const { tasks = [] } = useQuery("tasks.list", {}, isBusy ? 500 : 15_000).data ?? {};
  const isRunning = tasks.some(({ state }) => state === "running");
  useEffect(() => {
    if (isBusy && !isRunning) refreshAll();
    setBusy(isRunning);
  }, [isRunning]);
  useEffect(() => {
    for (const task of tasks.filter(({ state }) => state !== "running")) {
      followUps.get(task.id)?.(task);
      if (followUps.delete(task.id)) refreshAll();
    }
  });
  const message = useShared(toast);
  useEffect(() => {
    const timer = setTimeout(() => toast.set(""), TOAST_MS);
    return () => clearTimeout(timer);
  }, [message]);
  const confirmation = message && div("task done", icon("ok"), strong("task-text", message));
  return div({ class: "tray", role: "status" }, tasks.map(taskCard), confirmation);
}
