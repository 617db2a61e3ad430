// Runs a task of the table in scripts/tasks/. Without arguments, lists the tasks.
import("./launch/run.mjs").then(({ run }) => run());
