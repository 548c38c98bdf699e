/** Runs the cases on the real ports, as root on a machine without an agent. The argument is the machine's address. */
import { setTimeout as sleep } from 'node:timers/promises';
import { linuxMachine } from '#agent/platform/machine/machine.ts';
import { probe } from '#agent/platform/workloads/port-probe.ts';
import { workloadCases } from './workloads.ts';

async function main(host: string): Promise<void> {
  const cases = workloadCases({
    startAgent: () => linuxMachine({ stateDirectory: '/var/lib/robonet', runDirectory: '/run/robonet' }),
    sleep,
    isReached: async (port) =>
      (await probe({ host, port, http: { path: '/', host }, timeoutMs: 2_000 })).failure === null,
  });
  for (const [name, run] of Object.entries(cases)) {
    console.log(name);
    await run();
  }
  console.log('passed');
  process.exit(0);
}

void main(process.argv[2]);
