/** The replicas on this node. It follows the local copy of the store, so it needs no quorum. */
import { existsSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import type { Secrets } from '#agent/features/secrets/contract.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { replaceFile } from '#core/node/disk.ts';
import type { NodeReport } from './contract.ts';
import { SERVICE_LIMITS as LIMITS } from './limits.ts';
import { isSelected } from './nodes.ts';
import { assignment, type Assignment, type Records } from './records.ts';
import { Replica } from './replica.ts';
import { type CursorLine, type Supervisor, supervisorOf } from './supervisor.ts';

const savedState = z.object({ mesh: z.string().nullable(), revision: z.int(), assignments: z.array(assignment) });

export class LocalReplicas {
  readonly #platform: Platform;
  readonly #records: Records;
  readonly #secrets: Secrets;
  readonly #supervisor: Supervisor;
  readonly #replicas = new Map<string, Replica>();
  readonly #path: string;
  /** Tells the next agent which units may be running, and how recent a copy of the store must be to overrule that. */
  #saved: z.infer<typeof savedState> = { mesh: null, revision: 0, assignments: [] };
  #isReady = false;

  constructor(platform: Platform, records: Records, secrets: Secrets) {
    const { directory, log } = platform;
    this.#platform = platform;
    this.#records = records;
    this.#secrets = secrets;
    this.#path = join(directory, 'replicas.json');
    this.#supervisor = supervisorOf(platform.workloads);
    try {
      if (existsSync(this.#path)) this.#saved = savedState.parse(JSON.parse(readFileSync(this.#path, 'utf8')));
    } catch (error) {
      log('warning', `${this.#path} is unreadable and will be rebuilt: ${messageOf(error)}`);
    }
  }

  /** Catches up with the store first, if a quorum responds in time: replicas may have moved while this node was off. */
  async resume(): Promise<void> {
    const { store, signal } = this.#platform;
    const deadline = performance.now() + LIMITS.startupGraceMs;
    while (!signal.aborted && performance.now() < deadline && (await store.list('', { limit: 1 }).catch(() => null)) === null)
      await sleep(LIMITS.startingCheckMs);
    for (const each of this.#saved.assignments) this.#add(each);
    this.#isReady = true;
    this.sync();
  }

  sync(): void {
    if (!this.#isReady || this.#platform.signal.aborted) return;
    const { self, mesh } = this.#platform.node.status();
    const { revision, assignments } = mesh === null ? { revision: 0, assignments: [] } : this.#records.assignedTo(self.aid);
    if (mesh?.id === this.#saved.mesh && revision < this.#saved.revision) return;
    for (const each of assignments) if (!this.#replicas.has(each.name)) this.#add(each);
    for (const [name, replica] of this.#replicas) replica.assign(assignments.find((each) => each.name === name));
    this.#save(mesh?.id ?? null, revision);
  }

  report(): NodeReport {
    return { refusal: this.#refusal(), replicas: [...this.#replicas].map(([name, { status }]) => ({ name, ...status })) };
  }

  async logs(name: string, lines: number, after: string | undefined): Promise<readonly CursorLine[]> {
    const current = this.#replicas.get(name)?.assignment;
    // After an agent restart, the redactor does not know the secrets of an adopted replica yet.
    if (current !== undefined && after === undefined) await this.#readSecrets(current);
    return (await this.#supervisor.logs(name, lines, after)).map((line) => ({ ...line, text: this.#platform.redactor.mask(line.text) }));
  }

  async close(): Promise<void> {
    await Promise.all([...this.#replicas.values()].map(({ loop }) => loop.ended));
    await this.#supervisor.close();
  }

  #refusal(): string | null {
    return this.#platform.workloads.refusal();
  }

  #add(first: Assignment): void {
    const onStopped = (): void => {
      this.#replicas.delete(first.name);
      this.sync();
    };
    this.#replicas.set(
      first.name,
      new Replica(first, { supervisor: this.#supervisor, signal: this.#platform.signal, admit: (each) => this.#admit(each), onStopped }),
    );
  }

  async #admit(wanted: Assignment): Promise<Record<string, string>> {
    const refusal = this.#refusal();
    if (refusal !== null) throw new Error(`this node runs no services: ${refusal}`);
    if (!this.#records.isAllowed(wanted.name, wanted.spec) || !isSelected(this.#platform.members.self(), wanted.spec))
      throw new Error('this version is not approved for this node');
    return this.#readSecrets(wanted);
  }

  async #readSecrets({ name, spec }: Assignment): Promise<Record<string, string>> {
    const values: Record<string, string> = {};
    for (const [variable, secret] of Object.entries(spec.secrets)) values[variable] = await this.#secrets.read(secret, `service ${name}`, { allowStale: true });
    return values;
  }

  #save(mesh: string | null, revision: number): void {
    const { directory, log } = this.#platform;
    const next = { mesh, revision, assignments: [...this.#replicas.values()].map((replica) => replica.assignment) };
    if (JSON.stringify(next.assignments) === JSON.stringify(this.#saved.assignments)) return;
    try {
      if (next.assignments.length === 0) rmSync(directory, { recursive: true, force: true });
      else {
        mkdirSync(directory, { recursive: true, mode: 0o700 });
        replaceFile(this.#path, Buffer.from(JSON.stringify(next)));
      }
      this.#saved = next;
    } catch (error) {
      log('warning', `the list of this node's services was not saved: ${messageOf(error)}`);
    }
  }
}
