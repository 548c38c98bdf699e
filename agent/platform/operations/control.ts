/** Starts, resumes and cancels operations on this node. */
import { Mutex } from 'async-mutex';
import { randomBytes } from 'node:crypto';
import { inTerminal } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { validate } from '../codec/validate.ts';
import { describePrincipal, type Principal } from '../contract/principal.ts';
import { USE_ADMIN_KEY } from '../policy/touches.ts';
import { cut, type RunnerParts } from './attempt.ts';
import { errors } from './errors.ts';
import { OPERATION_LIMITS as LIMITS } from './limits.ts';
import { keepPrivate } from './private-data.ts';
import { type Intent, intentOf, type Operation, type Progress } from './records.ts';
import { overlap } from './rules.ts';
import type { Runner } from './runner.ts';
import { copyToStandbys, possibleStandbys, requireSignedData } from './standbys.ts';
import { isOpen, type OperationRequest, type Signature, type Ticket } from './view.ts';

export interface Start extends OperationRequest {
  readonly signature?: Signature | undefined;
  readonly privateData?: unknown;
  /** The initial checkpoint, for continuing work that an earlier release began. */
  readonly checkpoint?: unknown;
}

const newId = (): string => randomBytes(6).toString('hex');

export class Control {
  readonly #parts: RunnerParts;
  readonly #runner: Runner;
  readonly #oneStart = new Mutex();

  constructor(parts: RunnerParts, runner: Runner) {
    this.#parts = parts;
    this.#runner = runner;
  }

  prepare(): Promise<Ticket> {
    return this.#parts.records.prepare(newId());
  }

  /**
   * Starts an operation and returns its id. If an identical operation is already running, returns that operation's id.
   */
  async start(start: Start, caller: Principal): Promise<string> {
    const { platform, records, mandates } = this.#parts;
    const { signature, checkpoint } = start;
    const { feature, steps } = await mandates.declared(start.kind);
    const { kind } = steps;
    const input = validate(kind.input, start.input);
    const intent: Intent = { ...intentOf(start), ...(signature !== undefined && { signature }) };
    if (intent.input.length > LIMITS.inputCharactersMax)
      throw new Fault(
        ERROR_CODE.invalidRequest,
        `an operation's input has at most ${LIMITS.inputCharactersMax} characters`,
      );
    const self = platform.members.self().aid;
    const pinned = kind.runsOn?.(input);
    if ((pinned ?? self) !== self)
      throw new Fault(ERROR_CODE.invalidRequest, `${kind.title(input)} must start on its own node`);
    if (kind.isLocal === true && signature !== undefined)
      throw new Fault(ERROR_CODE.invalidRequest, `${kind.name} takes no signature`);
    if (kind.isLocal !== true) await records.sync();
    const id = signature?.id ?? newId();
    const signer = signature === undefined ? undefined : mandates.signerOf(intent, records.ticket(id));
    // Another caller may pass a signature on, and it has no session token of the signer.
    const isBySigner = signer === undefined || signer.key === caller.key;
    const by = isBySigner ? caller : { ...signer, proof: undefined, operation: undefined };
    const isEntitled = signer !== undefined || by.kind === 'agent' || platform.authority.actsAsAdmin(by);
    if (kind.needsAdmin && !isEntitled && kind.touches !== undefined) platform.policy.check(by, kind.touches(input));
    else if (kind.needsAdmin && !isEntitled)
      throw new Fault(
        ERROR_CODE.operatorNotPermitted,
        `${kind.title(input)} needs an admin; ${describePrincipal(by)} is not an admin`,
        {
          next: USE_ADMIN_KEY,
        },
      );
    const twin = records.list().find((each) => each.id === id || isRunningTwin(each, intent));
    if (twin !== undefined) return twin.id;
    const acting = platform.platformOf(feature).as(by);
    await steps.check?.(input, acting, start.acceptLosses);
    const privateData = (await steps.privateDataOf?.(input, acting)) ?? start.privateData;
    const digest = kind.privateDigest?.(input);
    if (digest !== undefined) requireSignedData(privateData, digest);

    const hasRightsAnywhere = signer !== undefined || kind.needsNoRights === true;
    let canMove = hasRightsAnywhere && pinned === undefined && privateData === undefined;
    if (signature !== undefined && digest !== undefined) {
      const able = await steps.ableNodes?.(input, acting);
      const standbys = possibleStandbys(platform).filter((node) => able?.includes(node) !== false);
      canMove = await copyToStandbys(platform, standbys, { ...start, signature, privateData });
    }
    const progress: Progress = {
      ...BEGINNING,
      kind: kind.name,
      title: cut(kind.title(input)),
      ...(kind.labels && { labels: kind.labels(input) }),
      author: describePrincipal(by),
      node: self,
      canMove,
      locks: [...kind.locks(input)],
      parent: by.operation?.id ?? null,
      byNode: by.key === undefined && by.kind !== 'agent' ? by.node : null,
      reportsItself: kind.reportsItself === true,
      startedAt: platform.clock.wall(),
      checkpoint: canMove && checkpoint !== undefined ? JSON.stringify(checkpoint) : null,
    };
    const own = {
      intent,
      by,
      index: platform.node.credentials.commitIndex(),
      hasPrivateData: privateData !== undefined,
      checkpoint,
    };
    this.#runner.starting.add(id);
    try {
      if (own.hasPrivateData) {
        // The record comes first, because the file is deleted with it.
        records.keep(id, own);
        await keepPrivate(platform, id, privateData);
      }
      await this.#oneStart.runExclusive(async () => {
        for (;;) {
          const unchanged = kind.isLocal === true ? undefined : await records.sync();
          this.#refuseRivals(id, progress, kind.isLocal === true);
          if (await records.create(id, own, progress, unchanged)) return;
        }
      });
    } finally {
      this.#runner.starting.delete(id);
    }
    this.#runner.reconcile();
    for (const other of records.list()) if (isSuperseded(other, progress)) await this.cancel(other.id);
    return id;
  }

  async resume(id: string): Promise<void> {
    const { records, platform, mandates } = this.#parts;
    for (;;) {
      const unchanged = records.get(id)?.own?.local === undefined ? await records.sync() : undefined;
      const operation = this.find(id);
      const { progress } = operation;
      if (progress.state === 'running') break;
      if (progress.state !== 'stopped') throw new Fault(errors.operationNotFound, `${progress.title} has ended`);
      const canJudge = operation.intent?.signature !== undefined || progress.node === platform.members.self().aid;
      if (canJudge) await mandates.of(operation);
      this.#refuseRivals(id, progress, operation.own?.local !== undefined);
      const change = { state: 'running', error: null, startedAt: platform.clock.wall(), endedAt: null } as const;
      if ((await records.update(operation, change, unchanged)) !== undefined) break;
    }
    this.#runner.reconcile();
  }

  /** Cancels an operation and the operations that it started. Finished steps are not undone. */
  async cancel(id: string): Promise<void> {
    const { records, platform } = this.#parts;
    for (;;) {
      if (records.get(id)?.own?.local === undefined) await records.sync();
      const operation = this.find(id);
      if (!isOpen(operation.progress)) break;
      const change = { state: 'cancelled', isStuck: false, endedAt: platform.clock.wall() } as const;
      if ((await records.update(operation, change)) !== undefined) break;
    }
    this.#runner.reconcile();
    for (const child of records.list())
      if (child.progress.parent === id && isOpen(child.progress)) await this.cancel(child.id);
  }

  find(id: string): Operation {
    const operation = this.#parts.records.get(id);
    if (operation !== undefined) return operation;
    throw new Fault(errors.operationNotFound, `no operation has the id ${id}`);
  }

  #refuseRivals(id: string, { locks, parent }: Progress, isLocal: boolean): void {
    const others = this.#parts.records
      .list()
      .filter((each) => ![id, parent].includes(each.id) && isOpen(each.progress));
    const rival = others.find(({ progress }) => progress.state === 'running' && overlap(locks, progress.locks));
    if (rival !== undefined)
      throw new Fault(errors.anotherOperationRunning, `${rival.progress.title} is under way`, {
        next: inTerminal(
          `Wait for it with \`robonet operations follow ${rival.id}\`, or end it with \`robonet operations cancel ${rival.id}\`.`,
        ),
      });
    // Any member can fill the store with open operations, which must not block a takeover or the undo of its changes.
    const counted = isLocal ? others.filter(({ own }) => own !== undefined) : others;
    if (counted.length >= LIMITS.openMax)
      throw new Fault(errors.anotherOperationRunning, `${LIMITS.openMax} operations are open, which is the limit`);
  }
}

const BEGINNING = {
  state: 'running',
  activity: 'starting',
  isStuck: false,
  steps: 0,
  endedAt: null,
  request: null,
  result: null,
  error: null,
} as const;

function isRunningTwin({ progress, intent: running }: Operation, { kind, input, acceptLosses }: Intent): boolean {
  const acceptsSame = running?.acceptLosses.join() === acceptLosses.join();
  return progress.state === 'running' && running?.kind === kind && running.input === input && acceptsSame;
}

/** Whether a stopped operation is replaced by a newer one, whose work it would undo or repeat if it were resumed. */
function isSuperseded({ progress }: Operation, newer: Progress): boolean {
  const isWider = progress.locks.some((lock) => lock.endsWith('*') && !newer.locks.includes(lock));
  return (
    progress.state === 'stopped' && !isWider && progress.kind === newer.kind && overlap(progress.locks, newer.locks)
  );
}
