/** Makes the moves that even out the nodes' memory, one app at a time. */
import { addAbortSignal, PassThrough } from 'node:stream';
import { Semaphore } from '#agent/platform/control/concurrency.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import type { ApiContext } from '#agent/platform/contract/contract.ts';
import { onlyAdmins } from '#agent/platform/definitions/protected-services.ts';
import { Fault } from '#core/errors/fault.ts';
import { awaitHealth } from './await-health.ts';
import { type Move, needsCopy, spread } from './capacity.ts';
import type { SpreadMove } from './contract.ts';
import { refusalOf } from './nodes.ts';
import type { Parts } from './parts.ts';
import type { App } from './place.ts';
import { errors } from './public/errors.ts';
import { versionOf } from './public/versions.ts';
import { KEYS, putPlacement } from './records.ts';
import { conflict } from './registry.ts';
import { listServices } from './views.ts';

type Caller = Pick<ApiContext, 'principal' | 'signal'>;

export class Spreader {
  readonly #parts: Parts;
  /** A second request plans once the moves of the first are made. */
  readonly #oneAtATime = new Semaphore(1);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** The moves continue if the client leaves, but not if it loses its rights. */
  async *run(dryRun: boolean, context: Caller): AsyncGenerator<SpreadMove, void> {
    if (dryRun) return yield* spreadApps(this.#parts, true, context);
    const progress = new PassThrough({ objectMode: true });
    const ended = this.#move(context, (move) => progress.push(move)).finally(() => progress.push(null));
    ended.catch((error: unknown) =>
      this.#parts.platform.log('warning', `the spread of apps stopped: ${messageOf(error)}`),
    );
    yield* addAbortSignal(context.signal, progress) as AsyncIterable<SpreadMove>;
    await ended;
  }

  async #move({ principal }: Caller, report: (move: SpreadMove) => void): Promise<void> {
    const { platform } = this.#parts;
    const revocation = new AbortController();
    const unwatch = platform.authority.watch(principal, (reason) => revocation.abort(new Fault('RN-MESH-131', reason)));
    const signal = AbortSignal.any([platform.signal, revocation.signal]);
    try {
      await this.#oneAtATime.run(async () => {
        for await (const move of spreadApps(this.#parts, false, { principal, signal })) {
          signal.throwIfAborted();
          report(move);
        }
      });
    } finally {
      unwatch();
    }
  }
}

async function* spreadApps(parts: Parts, dryRun: boolean, context: Caller): AsyncGenerator<SpreadMove, void> {
  const { nodes, permissions } = parts;
  const moves = await planMoves(parts);
  const closed = moves.find(({ app }) => permissions.isClosedTo(app.name, context.principal));
  if (closed !== undefined) throw onlyAdmins(closed.app.name, 'move it', context.principal);
  for (const move of moves) {
    const { app, from, to } = move;
    const view = { name: app.name, from: nodes.nameOf(from.id), to: nodes.nameOf(to.id), needsCopy: needsCopy(move) };
    yield { ...view, state: dryRun ? 'planned' : 'moving' };
    if (dryRun) continue;
    await perform(parts, move, context);
    yield { ...view, state: 'moved' };
  }
}

/** Only healthy apps move, and only to nodes that accept them. */
async function planMoves(parts: Parts): Promise<readonly Move[]> {
  await parts.volumes.connect();
  const views = await listServices(parts, undefined);
  const reports = parts.nodes.reports();
  const { hosts, apps } = parts.layouts.cluster();
  const restrict = async (app: App): Promise<App> => {
    const view = views.find(({ name }) => name === app.name);
    if (view?.state !== 'healthy') return { ...app, candidates: [] };
    const responses = await Promise.all(app.candidates.map(reports));
    return { ...app, candidates: app.candidates.filter((_, index) => refusalOf(responses[index], view.spec) === null) };
  };
  return spread({ hosts, apps: await Promise.all(apps.map(restrict)) });
}

async function perform(parts: Parts, move: Move, { principal, signal }: Caller): Promise<void> {
  const { platform, records, nodes } = parts;
  const { name, volumes } = move.app;
  const version = versionOf(records.find(name).value.spec);
  if (volumes === undefined) await reassign(parts, move);
  else await platform.as(principal).api.call('volumes.move', { volume: name, to: move.to.id }, { signal });
  const cause = await awaitHealth(parts, name, version, signal);
  if (cause !== null)
    throw new Fault(
      errors['RN-SERVICE-003'],
      `${name} does not run after its move to ${nodes.nameOf(move.to.id)}: ${cause}`,
      {
        effect: 'No further app was moved.',
        next: `Read \`robonet service logs ${name}\`.`,
      },
    );
}

/** The scheduler leaves a replica on any node that can run it. */
async function reassign({ platform, records, nodes }: Parts, { app: { name }, from, to }: Move): Promise<void> {
  // The published list of folders can be minutes old.
  const folders = await platform.rpc.call(from.id, 'services.folders', {});
  const stored = await records.placements.get(name);
  const hosts = stored?.value.replicas.map(({ node }) => node) ?? [];
  if (stored === undefined || !hosts.includes(from.id) || hosts.includes(to.id)) throw conflict(name);
  if (folders.some((folder) => folder.name === name))
    throw new Fault(
      errors['RN-SERVICE-002'],
      `${name} has begun to keep data outside a volume on ${nodes.nameOf(from.id)}`,
      {
        effect: 'It stays there, and no further app was moved.',
        next: 'Run `robonet app spread` again.',
      },
    );
  const replicas = stored.value.replicas.map((each) => (each.node === from.id ? { ...each, node: to.id } : each));
  const { succeeded } = await platform.store.transact({
    checks: [{ kind: 'revision', key: KEYS.placements + name, equals: stored.revision }],
    writes: [putPlacement(name, { ...stored.value, replicas })],
  });
  if (!succeeded) throw conflict(name);
}
