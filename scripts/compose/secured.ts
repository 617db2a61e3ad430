// secured: the cluster of docker-compose.secure.yml as processes of this machine, without Docker.
void import("../launch/run.mjs").then(({ run }) => run("test/compose/secured_processes.ts"));
