/** Stands for the root scripts that check and hold a floating address. */
import { uptime } from 'node:os';
import { PassThrough } from 'node:stream';
import { Network, type NetworkHost } from '../os/network.ts';
import { currentProcess } from '../os/processes.ts';
import { now } from '../os/time.ts';
import type { FakeWorkloads } from './workloads.ts';

const TAKEN = 3;

export const isAddressScript = ({ name }): boolean =>
  /^(?:floating address|check of|removal of) [\d.]+$/.test(name ?? '');

export function runAddressScript({ name, runsWhileAgentStops }) {
  const address: string = name.split(' ').at(-1);
  const agent = currentProcess();
  const host = agent.host as NetworkHost & { workloads: FakeWorkloads; isAgentRestarting: boolean };
  // The input of a real process ignores late writes too.
  const stdin = new PassThrough().on('error', () => undefined);
  const stdout = new PassThrough();
  const stderr = new PassThrough();
  const { promise: exited, resolve } = Promise.withResolvers<number>();
  const exit = (code: number): void => {
    stdout.end();
    stderr.end();
    resolve(code);
  };
  const script = { stdin, stdout, stderr, exited, describeExit: () => 'ended' };
  const { leases } = Network.current;
  const release = (): void => {
    for (const each of leases) if (each.host === host && each.address === address) leases.delete(each);
  };
  if (name.startsWith('removal')) {
    release();
    exit(0);
    return script;
  }
  const other = Network.current.holdersOf(address).find((each) => each !== host && Network.current.isUncut(host, each));
  if (other !== undefined) Network.current.addressConflicts += 1;
  if (other !== undefined) stderr.write(`${address} is taken by the device ${other.name}`);
  if (other !== undefined || name.startsWith('check')) {
    exit(other === undefined ? 0 : TAKEN);
    return script;
  }
  const lease = { address, host, until: 0 };
  let isKept = false;
  agent.resources.add(release);
  // At a shutdown, systemd stops the script, and the address stays until it expires.
  const isStopped = (): boolean => host.workloads.manager.isSystemStopping;
  stdin.on('data', (lines) => {
    if (isStopped()) return exit(0);
    // systemd ends the children of an agent that it restarts, which closes the script's input.
    if (host.isAgentRestarting && !runsWhileAgentStops) {
      release();
      return exit(0);
    }
    for (const line of String(lines).trim().split('\n')) {
      isKept = line === 'keep';
      if (isKept) return;
      if (lease.until === 0) stdout.write('held\n');
      release();
      leases.add(lease);
      lease.until = now() + Number(line) * 10 - uptime() * 1_000;
    }
  });
  stdin.on('end', () => {
    if (isStopped()) return exit(0);
    agent.resources.delete(release);
    if (!isKept) release();
    exit(0);
  });
  return script;
}
