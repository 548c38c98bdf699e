/** The part of `robonet app cp` that reads a volume instead of a container, and so needs no running app. */
import { statSync } from 'node:fs';
import { basename, join, posix } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import type { ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { fetchFiles, isPattern } from '#agent/features/deploy/volumes/public/fetch-files.ts';
import { findMember } from '#agent/platform/peers/selection.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { onAllNodes } from './all-nodes.ts';

export interface InVolume {
  readonly volume: string;
  /** From the volume's top. */
  readonly path: string;
}

/** Returns where a path of a container lies, or undefined if it is in no volume. */
export function locateInVolume({ spec }: ServiceView, container: string, typed: string): InVolume | undefined {
  const path = posix.resolve('/', typed);
  const around = (spec.containers?.[container]?.mounts ?? []).filter(({ target }) =>
    `${path}/`.startsWith(`${target}/`),
  );
  const mount = around.toSorted((a, b) => a.target.length - b.target.length).at(-1);
  if (mount?.type !== 'volume') return undefined;
  const parts = [mount.subpath, path.slice(mount.target.length + 1)];
  return { volume: mount.source, path: parts.filter(Boolean).join('/') };
}

/** Returns an app's copies of one volume, with the names of their nodes. A global app has one on each node. */
export async function holdersOf(
  client: AgentClient,
  { name }: ServiceView,
  only: string | undefined,
  { signal }: VerbContext,
): Promise<
  readonly { readonly set: string; readonly node: string; readonly volume: string; readonly isLocal: boolean }[]
> {
  const { nodes } = await client.call('status', {}, { signal });
  const wanted = only === undefined ? undefined : findMember(nodes, only);
  return (await client.call('volumes.list', { volume: name }, { signal })).flatMap((view) => {
    const holder = nodes.find((node) => node.aid === view.holder || node.name === view.holder);
    const found = {
      set: view.service,
      node: holder?.name ?? view.holder,
      volume: view.name,
      isLocal: view.kind === 'local',
    };
    return wanted === undefined || holder === wanted ? [found] : [];
  });
}

export async function copyFromVolume(
  client: AgentClient,
  { app, from, to, volume, path }: InVolume & { readonly app: ServiceView; readonly from: string; readonly to: string },
  invocation: Invocation,
  context: VerbContext,
): Promise<number> {
  const holders = (await holdersOf(client, app, invocation.text('on'), context)).filter(
    (each) => each.volume === volume,
  );
  const fetch = (node: string, folder: string | undefined): Promise<number> => {
    const { set = '' } = holders.find((each) => each.node === node) ?? {};
    const target = folder === undefined ? to : join(folder, isPattern(path) ? '' : basename(from));
    return fetchFiles(client, { volume: `${set}/${volume}`, path, target }, invocation, context);
  };
  if (invocation.flag('all') && holders.length > 0) {
    // A fetch has named the files that it left.
    const codes: number[] = [];
    const ofNodes = await onAllNodes({ name: app.name, replicas: holders }, context, async (node) => {
      codes.push(await fetch(node, join(to, node)));
      return EXIT.ok;
    });
    return [ofNodes, ...codes].find((code) => code !== EXIT.ok) ?? EXIT.ok;
  }
  const [only, second] = holders;
  if (only === undefined) throw new Fault(ERROR_CODE.invalidCommandLine, `${app.name} has no volume ${volume} there`);
  if (second !== undefined)
    throw new Fault(ERROR_CODE.invalidCommandLine, `each node of ${app.name} has its own files`, {
      next: 'Add --all, or --on with a node.',
    });
  const isInto = to.endsWith('/') || statSync(to, { throwIfNoEntry: false })?.isDirectory() === true;
  return fetch(only.node, isInto ? to : undefined);
}
