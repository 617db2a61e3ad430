// Assigns tasks to instances. Pure.
//
// 1. Each task starts at the instance that has most of its state.
// 2. Tasks move until the counts differ by at most one.
// 3. A move waits until the new instance has warmed up a standby. That one then rejoins.
// 4. A task is active nowhere for one generation, while its former owner commits (KIP-429).

export interface AssignableTask {
  readonly id: string;
  readonly subtopology: number;
  readonly isStateful: boolean;
}

/** What an instance has of a task, in ascending order. "warm" is close to the changelog's end. */
const HOLDINGS = [undefined, "stored", "warm", "active"] as const;
export type Holding = NonNullable<(typeof HOLDINGS)[number]>;
export type Holdings = Readonly<Record<string, Holding>>;

/** A warm-up is a standby that is meant to become active. */
export type AssignedRole = "active" | "standby" | "warmup";
export type TaskRoles = Record<string, AssignedRole>;

interface Candidate {
  readonly holdings: Holdings;
  /** The tasks that it runs once all moves are complete. */
  readonly target: AssignableTask[];
  readonly roles: TaskRoles;
  standbyCount: number;
}

/** Returns the roles of each instance, in the order of `instances`. */
export function assignTasks(
  tasks: readonly AssignableTask[],
  instances: readonly Holdings[],
  standbys: number,
): TaskRoles[] {
  const all = instances.map(
    (holdings): Candidate => ({ holdings, target: [], roles: {}, standbyCount: 0 }),
  );
  const bestRank = (task: AssignableTask): number => Math.max(...all.map((one) => rank(one, task)));
  for (const task of tasks.toSorted((a, b) => bestRank(b) - bestRank(a))) {
    best(all, (one) => [rank(one, task), -one.target.length, -siblings(one, task)]).target.push(
      task,
    );
  }
  while (moveOne(all));
  for (const target of all) {
    for (const task of target.target) {
      activate(task, target, all);
      if (task.isStateful) addStandbys(task, all, standbys);
    }
  }
  return all.map(({ roles }) => roles);
}

/** Returns false if the targets are balanced. */
function moveOne(all: readonly Candidate[]): boolean {
  const loads = all.map(({ target }) => target.length);
  const [least, most] = [Math.min(...loads), Math.max(...loads)];
  if (most - least <= 1) return false;
  const withLoad = (load: number): Candidate[] =>
    all.filter(({ target }) => target.length === load);
  const moves = withLoad(most).flatMap((from) =>
    withLoad(least).flatMap((to) => from.target.map((task) => ({ from, to, task }))),
  );
  const { from, to, task } = best(moves, (move) => [
    rank(move.to, move.task) - rank(move.from, move.task),
    siblings(move.from, move.task) - siblings(move.to, move.task),
  ]);
  from.target.splice(from.target.indexOf(task), 1);
  to.target.push(task);
  return true;
}

function activate(task: AssignableTask, target: Candidate, all: readonly Candidate[]): void {
  const isWarm = (one: Candidate): boolean => rank(one, task) >= HOLDINGS.indexOf("warm");
  const warmest = best(all, (one) => [rank(one, task)]);
  const owner = task.isStateful && !isWarm(target) && isWarm(warmest) ? warmest : target;
  if (owner !== target) target.roles[task.id] = "warmup";
  const isActiveElsewhere = all.some((one) => one !== owner && one.holdings[task.id] === "active");
  owner.roles[task.id] = isActiveElsewhere ? "standby" : "active";
}

function addStandbys(task: AssignableTask, all: readonly Candidate[], count: number): void {
  for (let added = 0; added < count; added++) {
    const free = all.filter(({ roles }) => roles[task.id] === undefined);
    if (free.length === 0) return;
    const chosen = best(free, (one) => [rank(one, task), -one.standbyCount]);
    chosen.roles[task.id] = "standby";
    chosen.standbyCount++;
  }
}

function rank({ holdings }: Candidate, { id }: AssignableTask): number {
  return HOLDINGS.indexOf(holdings[id]);
}

/** Subtopologies differ in their cost, so each should be spread over all instances. */
function siblings({ target }: Candidate, { subtopology }: AssignableTask): number {
  return target.reduce((count, task) => count + +(task.subtopology === subtopology), 0);
}

/** The first item with the highest score. A later number of a score only breaks ties. */
function best<T>(items: readonly T[], scoreOf: (item: T) => readonly number[]): T {
  const scored = items.map((item) => ({ item, score: scoreOf(item) }));
  return scored.reduce((leader, next) => {
    const leads = next.score.map((value, i) => value - (leader.score[i] ?? 0));
    return (leads.find((lead) => lead !== 0) ?? 0) > 0 ? next : leader;
  }).item;
}
