/** Actions and files as the running agent has them: what others may have this machine do is loaded when it is first asked for. */
import { join } from 'node:path';
import type { ApiHandlers } from '#agent/api/server.ts';
import type { Actions } from '#agent/features/actions/actions.ts';
import { ACTIONS } from '#agent/features/actions/registry.ts';
import type { Transfers } from '#agent/features/files/transfers.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';

const FILE_VERBS = ['file.read', 'file.digest', 'file.bring', 'folder.list'] as const;

/** The methods of the local API that are about them. */
export type ActingHandlers = Pick<ApiHandlers, 'act' | 'file-read' | 'file-digest' | 'file-bring'>;

interface Places {
  readonly stateDirectory: string;
  readonly runDirectory: string;
  /** Those that this node has named for others, by name. */
  readonly folders: Readonly<Record<string, string>>;
}

interface Loaded {
  readonly actions: Actions;
  readonly transfers: Transfers;
}

/** Answers for this machine; gives the methods of the local API. */
export function offerActions(node: MeshNode, places: Places): ActingHandlers {
  let loaded: Promise<Loaded> | null = null;
  const load = (): Promise<Loaded> => (loaded ??= open(node, places));
  for (const { operation } of ACTIONS)
    for (const after of ['', '.after'])
      node.handle(`turn.${operation}${after}`, async (args, from) => (await load()).actions.act(operation, args.slice(), after !== '', from));
  node.handle('action.look', async (body) => (await load()).actions.answer(body));
  for (const verb of FILE_VERBS) node.handle(verb, async (body, from) => (await load()).transfers.answer(verb, body, from));
  return {
    act: async (request) => (await import('#agent/features/actions/order.ts')).order(node, (await load()).actions, request),
    'file-read': async ({ node: from, ...file }) => {
      const { data, ...rest } = await (await load()).transfers.read(from, file);
      return { ...rest, data: Buffer.from(data).toString('base64') };
    },
    'file-digest': async ({ node: from, path }) => (await load()).transfers.digest(from, path),
    'file-bring': async ({ node: to, data, ...piece }) => ({
      there: await (await load()).transfers.bring(to, { ...piece, data: Buffer.from(data, 'base64') }),
    }),
  };
}

async function open(node: MeshNode, places: Places): Promise<Loaded> {
  const [{ Actions }, { Arrivals }, { Transfers }] = await Promise.all([
    import('#agent/features/actions/actions.ts'),
    import('#agent/features/files/arrivals.ts'),
    import('#agent/features/files/transfers.ts'),
  ]);
  const arrivals = new Arrivals(join(places.stateDirectory, 'arrivals'));
  const transfers = new Transfers(node, arrivals, places.folders);
  return { actions: new Actions({ mesh: node, ...places, arrivals, transfers }), transfers };
}
