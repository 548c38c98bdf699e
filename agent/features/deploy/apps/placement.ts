/** Which nodes an app may run on. */
import type { AgentClient } from '#agent/api/client.ts';
import type { ServiceView } from '#agent/features/deploy/services/contract.ts';
import { isBoundToNode, nodePathsOf } from '#agent/platform/workloads/container-spec.ts';
import { CONTAINERS_SKILL } from '#agent/platform/workloads/containers.ts';
import { Fault, isFault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { errors } from '#agent/lib/compose/errors.ts';
import type { App } from '#agent/lib/compose/translation/app.ts';

/** The nodes that may run the app, now or after a failover. */
export async function hostsFor(
  client: AgentClient,
  { name, spec }: App,
  signal: AbortSignal,
): Promise<readonly NodeView[]> {
  const { nodes } = await client.call('status', {}, { signal });
  const isNamed = (node: NodeView): boolean =>
    spec.on.some((given) =>
      [node.name, node.aid, node.fingerprint].some((id) => id.toLowerCase() === given.toLowerCase()),
    );
  const chosen = nodes.filter((node) => spec.on.length === 0 || isNamed(node));
  if (chosen.length === 0)
    throw new Fault(errors['RN-APP-001'], printable(`no node is called ${spec.on.join(' or ')}`), {
      next: 'Run `robonet nodes`.',
    });
  const hosts = chosen.filter(
    ({ capabilities, access }) =>
      capabilities?.skills.includes(CONTAINERS_SKILL) === true && access?.rights.host !== false,
  );
  if (hosts.length > 0) return hosts;
  throw new Fault(
    'RN-TASK-001',
    printable(
      `no node can run ${name}: ${spec.on.length === 0 ? 'no node that may run work has' : `${spec.on.join(', ')} may run no work or lacks`} Podman`,
    ),
    {
      next: 'Run `robonet image setup --on NODE` for each node that should run apps.',
    },
  );
}

/**
 * A new app with host paths or devices goes to the node that has most of them, since the user's computer is often not a node.
 * In a tie, and for an app that already has a node, the services feature chooses. Warns of the paths that will be created empty.
 */
export async function pinned(
  client: AgentClient,
  app: App,
  current: ServiceView | undefined,
  hasVolumes: boolean,
  context: VerbContext,
): Promise<App> {
  const { output, signal } = context;
  const { containers, on, replicas } = app.spec;
  const known = nodePathsOf(current?.spec.containers);
  const paths = nodePathsOf(containers).filter((path) => !known.includes(path));
  const isPinned =
    on.length === 0 && current !== undefined && isBoundToNode(current.spec.containers) && isBoundToNode(containers);
  const kept = isPinned ? { ...app, spec: { ...app.spec, on: current.spec.on } } : app;
  if (paths.length === 0) return kept;
  const ask = async ({
    name,
    aid,
  }: NodeView): Promise<{ readonly name: string; readonly missing: readonly string[] }[]> => {
    try {
      return [{ name, missing: await client.call('services.missing-paths', { node: aid, paths }, { signal }) }];
    } catch (error) {
      // Placement reports a node that does not respond.
      if (isFault(error)) return [];
      throw error;
    }
  };
  const hosts = (await hostsFor(client, kept, signal)).filter(({ liveness }) => liveness === 'up');
  const [best, second] = (await Promise.all(hosts.map(ask))).flat().sort((a, b) => a.missing.length - b.missing.length);
  if (best === undefined) return kept;
  const isOpen = kept.spec.on.length === 0 && second !== undefined;
  const isChosen = isOpen && best.missing.length < second.missing.length && replicas === 1 && !hasVolumes;
  // The translation has warned of Docker's socket.
  const missing = best.missing.filter((path) => !path.endsWith('/docker.sock'));
  if (missing.length > 0) {
    const where = isOpen && !isChosen ? 'on the nodes that were asked' : `on ${best.name}`;
    output.complain(
      printable(`Not found ${where}: ${missing.join(', ')}. A missing folder is created empty, as in Docker.`),
    );
  }
  if (isOpen && !isChosen) output.note(`Its host paths tie ${app.name} to one node. To choose it, add --on NODE.`);
  return isChosen ? { ...app, spec: { ...app.spec, on: [best.name] } } : kept;
}
