/** Passing releases of the agent on, as the running agent has it: loaded when a person or a member first asks for one. */
import type { ApiHandlers } from '#agent/api/server.ts';
import type { Passing, ReleaseVerb } from '#agent/features/update/passing.ts';
import type { Log } from '#core/log/log.ts';
import type { MeshNode } from '#mesh/driver/mesh-node.ts';

const VERBS = ['release.offer?', 'release.read?'] as const satisfies readonly ReleaseVerb[];

/** Answers members from now on; returns the methods of the local API. */
export function passReleasesOn(node: MeshNode, stateDirectory: string, log: Log): Pick<ApiHandlers, 'releases' | 'release-read' | 'push-agent'> {
  let loaded: Promise<Passing> | null = null;
  const load = (): Promise<Passing> => {
    loaded ??= import('#agent/features/update/passing.ts').then(({ Passing }) => new Passing(node, stateDirectory));
    return loaded;
  };
  for (const verb of VERBS) node.handle(verb, async (body) => (await load()).answer(verb, body));
  // The mesh has approved it, and this node has believed it.
  const end = (): void => {
    process.kill(process.pid, 'SIGTERM');
  };
  node.handle('turn.agent-push', async (args) => {
    await (await import('#agent/features/update/turn.ts')).beginTurn({ node, stateDirectory, passing: await load(), end, log }, args);
    return new Uint8Array(0);
  });
  node.handle('turn.agent-push.after', async (args) => {
    await (await import('#agent/features/update/turn.ts')).endTurn({ node, stateDirectory }, args);
    return new Uint8Array(0);
  });
  return {
    'push-agent': ({ nodes, release }) => node.pushAgent(nodes, release),
    releases: async ({ arch }) => (await load()).offers(arch),
    'release-read': async ({ node: aid, digest, offset }) => ({ data: Buffer.from(await (await load()).read(aid, digest, offset)).toString('base64') }),
  };
}
