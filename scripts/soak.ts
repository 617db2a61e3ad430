// soak [--minutes N] [--mb-per-second N] [--fault-seconds N] [--reactors N] [--seed N]: runs three
// nodes under changing load and faults, then checks for lost and duplicated records, stalls, and
// growth of memory, descriptors and mappings. Defaults: 60 minutes, 10 MB/s, a fault every 180 s,
// 3 reactors. Linux only; needs 15 GB in the temporary directory. See docs/limits.md.
void import("./launch/run.mjs").then(({ run }) => run("test/soak/main.ts"));
