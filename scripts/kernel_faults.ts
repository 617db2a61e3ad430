// kernel_faults [FAULT …] [--seconds N] [--victim controller|other] [--separate-metadata]
// [--logs DIR]: real disk faults under load on three nodes: failing-device, full-volume,
// frozen-file-system and flipped-bit. Needs Linux and root, because it mounts file systems.
void import("./launch/run.mjs").then(({ run }) => run("test/chaos/kernel/main.ts"));
