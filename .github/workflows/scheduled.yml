# Runs the `scheduled` arguments of the task table (scripts/tasks/), one job each. To reproduce a
# job, pass its name, which includes the seed, to `node scripts/run.ts`.
name: Scheduled

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

concurrency: scheduled

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      jobs: ${{ steps.table.outputs.jobs }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      # The table has no dependencies, so this job installs none.
      - id: table
        run: |
          jobs=$(node scripts/tasks/scheduled.ts)
          echo "jobs=$jobs" >>"$GITHUB_OUTPUT"

  task:
    name: ${{ matrix.task }}
    needs: plan
    strategy:
      fail-fast: false
      max-parallel: 10
      matrix:
        include: ${{ fromJSON(needs.plan.outputs.jobs) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
          # The upgrade jobs install an earlier release from the history.
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
          cache: npm
      - uses: actions/setup-java@v6
        with:
          distribution: temurin
          java-version: 25
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          cache: false
      # It stays on PATH as python3.13.
      - if: contains(matrix.task, 'quix')
        uses: actions/setup-python@v7
        with:
          python-version: "3.13"
      - uses: actions/setup-python@v7
        with:
          python-version-file: .python-version
      - uses: actions/setup-python@v7
        with:
          python-version: "3.15"
      - name: Let fault injection create namespaces and attach strace
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0 kernel.yama.ptrace_scope=0
      - run: .ci/install
      - if: startsWith(matrix.task, 'check-debian')
        run: sudo apt-get install -y debootstrap debian-archive-keyring
      - if: matrix.task == 'applications debezium'
        run: sudo apt-get install -y postgresql
      - if: startsWith(matrix.task, 'smoke')
        run: sudo apt-get install -y redis-server
      - if: startsWith(matrix.task, 'platforms ')
        run: .ci/install-emulators
      - name: Run the task
        env:
          TASK: ${{ matrix.task }}
          NEEDS_ROOT: ${{ matrix.root }}
        run: |
          read -ra command <<<"node scripts/run.ts $TASK"
          if [ "$NEEDS_ROOT" = true ]; then command=(sudo env "PATH=$PATH" "${command[@]}"); fi
          "${command[@]}"
