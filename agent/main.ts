/**
 * The entry point of `robonet`: parses the command line, runs one command and exits. Each command loads what it needs.
 */
import { processArguments, runProcess } from '#core/node/command-line/process.ts';
import { loadProgram } from './load-program.ts';

const binding = process.send === undefined ? undefined : process.env['ROBONET_BIND'];
// The colonize role runs the provisioner from this executable. The commands that it starts are `robonet` again.
const role = process.env['ROBONET_PROGRAM'];
delete process.env['ROBONET_PROGRAM'];
if (role === 'provision') void import('#provisioner/commands/program.ts').then(({ program }) => runProcess(program));
else if (role === 'proxy')
  void import('#agent/features/deploy/ingress/interim-proxy.ts').then(({ serveInterim }) => serveInterim());
else if (role === 'backup-worker')
  void import('#agent/features/maintenance/backups/worker/main.ts').then(({ runWorkerProcess }) =>
    runWorkerProcess(async () => (await import('./features.ts')).features),
  );
else if (role === 'sqlite-recovery')
  void import('#agent/features/deploy/volumes/public/sqlite-recovery.ts').then(({ recoverAsNobody }) =>
    recoverAsNobody(),
  );
else if (binding === undefined) void loadProgram(processArguments()).then(runProcess);
else void import('#agent/platform/workloads/ports.ts').then(({ passPort }) => passPort(binding));
