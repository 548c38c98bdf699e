/** What the real fence and its fake both do. The cases use different services, and may run at the same time. */
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fences } from '#agent/platform/workloads/fence-calls.ts';
import { sinceBoot } from '#agent/platform/workloads/fence.ts';

export type ServiceState = 'running' | 'frozen' | 'gone';

export interface FenceSubject {
  readonly fences: Fences;
  /** Starts a service that is bound to its fence. */
  run(service: string): Promise<unknown>;
  stateOf(service: string): Promise<ServiceState>;
}

export async function becomes({ stateOf }: FenceSubject, service: string, state: ServiceState): Promise<void> {
  for (let polls = 0; (await stateOf(service)) !== state; polls += 1) {
    assert(polls < 100, `${service} is not ${state}`);
    await sleep(200);
  }
}

export async function startGuarded(subject: FenceSubject, service: string): Promise<void> {
  subject.fences.setDeadline(service, Infinity);
  await subject.fences.start(service, '/');
  await subject.run(service);
  await becomes(subject, service, 'running');
}

export async function expire(subject: FenceSubject, service: string): Promise<void> {
  subject.fences.setDeadline(service, sinceBoot());
  await becomes(subject, service, 'frozen');
}

export const fenceCases: Record<string, (subject: FenceSubject) => Promise<void>> = {
  async 'a service is frozen at its deadline, and thawed by a later one'(subject) {
    const { fences } = subject;
    for (const service of ['db', 'db-2']) await startGuarded(subject, service);
    const before = sinceBoot();
    await expire(subject, 'db');
    await becomes(subject, 'db-2', 'running');
    fences.setDeadline('db', Infinity);
    await fences.start('db', '/');
    await becomes(subject, 'db', 'running');
    assert.deepEqual([fences.wasFrozenSince('db', before), fences.wasFrozenSince('db-2', before)], [true, false]);
  },

  async 'a later lease does not thaw a service whose epoch has ended'(subject) {
    await startGuarded(subject, 'moved');
    await expire(subject, 'moved');
    subject.fences.setDeadline('moved', 0);
    subject.fences.setDeadline('moved', Infinity);
    await becomes(subject, 'moved', 'gone');
    await startGuarded(subject, 'moved');
  },

  async 'after a revocation, the service is gone and cannot start'(subject) {
    const { fences } = subject;
    await startGuarded(subject, 'revoked');
    await fences.revoke('revoked');
    assert.equal(await subject.stateOf('revoked'), 'gone');
    assert.deepEqual([await fences.isActive('revoked'), fences.isStopping('revoked')], [false, false]);
    await assert.rejects(subject.run('revoked'));
  },
};
