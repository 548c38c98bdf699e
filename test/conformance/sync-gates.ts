/** What the sync gate and its fake must both do. Each case has a running service of its own. */
import assert from 'node:assert/strict';
import type { SyncGates } from '#agent/platform/workloads/sync-gate/calls.ts';

export interface Call {
  hasReturned(): boolean;
}

export interface GateSubject {
  /** Each call stands for a new agent on the same machine. */
  startAgent(): SyncGates;
  /** The service calls `fsync` on a file in its volume. */
  sync(service: string): Call;
  /** The service opens a file in its volume with `O_SYNC`. */
  bypass(service: string): Call;
  stop(service: string): Promise<unknown>;
  sleep(ms: number): Promise<unknown>;
  /** The longest wait for one step. */
  readonly patienceMs: number;
}

export async function until<Value>({ sleep, patienceMs }: GateSubject, find: () => Value): Promise<Value> {
  for (let waitedMs = 0; waitedMs < patienceMs; waitedMs += 50) {
    const found = find();
    if (found) return found;
    await sleep(50);
  }
  assert.fail(`never: ${String(find)}`);
}

export async function staysBlocked(subject: GateSubject, call: Call): Promise<void> {
  await subject.sleep(300);
  assert.equal(call.hasReturned(), false);
}

export async function holding(subject: GateSubject, service: string): Promise<SyncGates> {
  const gates = subject.startAgent();
  await gates.attach(service);
  gates.hold(service);
  assert.equal(gates.state(service).gap, undefined);
  return gates;
}

export const gateCases: Record<string, (subject: GateSubject, service: string) => Promise<void>> = {
  async 'an open gate passes and counts syncs'(subject, service) {
    const gates = subject.startAgent();
    await gates.attach(service);
    await subject.sleep(300);
    await until(subject, subject.sync(service).hasReturned);
    await until(subject, () => gates.state(service).syncs > 0);
    assert.deepEqual(gates.state(service), { isHolding: false, waiting: undefined, syncs: 1, gap: undefined });
  },

  async 'a release ends the calls up to its ticket, and opening ends all'(subject, service) {
    const gates = await holding(subject, service);
    const changed = [];
    gates.onChange((name) => changed.push(name));
    const first = subject.sync(service);
    await until(subject, () => changed.includes(service));
    const ticket = await until(subject, () => gates.state(service).waiting);
    const second = subject.sync(service);
    await until(subject, () => gates.state(service).waiting > ticket);
    await staysBlocked(subject, first);
    gates.release(service, ticket);
    await until(subject, first.hasReturned);
    await staysBlocked(subject, second);
    gates.open(service);
    await until(subject, second.hasReturned);
    assert.equal(gates.state(service).waiting, undefined);
  },

  async 'a call waits for the next agent'(subject, service) {
    const earlier = await holding(subject, service);
    const call = subject.sync(service);
    await until(subject, () => earlier.state(service).waiting);
    const gates = subject.startAgent();
    await gates.attach(service);
    const ticket = await until(subject, () => gates.state(service).waiting);
    await staysBlocked(subject, call);
    gates.release(service, ticket);
    await until(subject, call.hasReturned);
    assert.equal(gates.state(service).isHolding, true);
    gates.open(service);
  },

  async 'a bypass waits for the gate to open, and is a gap until the service ends'(subject, service) {
    const gates = await holding(subject, service);
    const changed = [];
    gates.onChange((name) => changed.push(name));
    const call = subject.bypass(service);
    await until(subject, () => changed.includes(service) && gates.state(service).gap);
    gates.release(service, Number.MAX_SAFE_INTEGER);
    await staysBlocked(subject, call);
    gates.open(service);
    await until(subject, call.hasReturned);
    assert.equal(gates.state(service).gap.cause, 'synchronous-writes');
    await subject.stop(service);
    await until(subject, () => gates.state(service).gap === undefined);
  },
};
