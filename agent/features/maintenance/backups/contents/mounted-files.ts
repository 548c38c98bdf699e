/**
 * Finds the changed copies of mounted files, which no backup has. Only an app with several replicas has such copies, and
 * one whose next deployment will move its files into volumes.
 */
import { hash } from 'node:crypto';
import { effectiveContainers } from '#agent/features/deploy/services/public/containers.ts';
import type { ServiceSpec } from '#agent/features/deploy/services/public/spec.ts';
import { isLinkFailure } from '#agent/platform/calls/resume.ts';
import type { Platform } from '#agent/platform/feature.ts';
import { copyPathOf } from '#agent/platform/workloads/container-mounts.ts';
import { messageOf } from '#core/node/command-line/report.ts';
import { MINUTE } from '#core/time/time.ts';
import { LIVE_FILES } from '../live/port.ts';
import type { HostPathView } from '../model/contents.ts';

interface Copy {
  /** Where the container sees it. */
  readonly target: string;
  /** Where the node has it. */
  readonly path: string;
  readonly bundle: string;
}

function writableCopiesOf(app: string, spec: ServiceSpec): Copy[] {
  return Object.entries(effectiveContainers(spec)).flatMap(([container, { mounts = [] }]) =>
    mounts.flatMap((mount, index) =>
      mount.type === 'files' && mount.readOnly !== true
        ? [{ target: mount.target, path: copyPathOf(app, container, index), bundle: mount.source }]
        : [],
    ),
  );
}

/** Returns a view of each mounted file that the app has changed on one of its nodes, or that could not be compared. */
export async function changedFilesOf(
  { api, rpc, members }: Platform,
  { name: app, spec }: { readonly name: string; readonly spec: ServiceSpec },
  signal: AbortSignal,
): Promise<HostPathView[]> {
  const targets = writableCopiesOf(app, spec).map(({ target }) => target);
  if (targets.length === 0) return [];
  const { replicas = [] } = (await api.call('services.list', {})).find(({ name }) => name === app) ?? {};
  const onNode = async (node: string): Promise<HostPathView[]> => {
    const view = { id: null, app, node: members.get(node)?.name ?? node, bytes: null, isLowerBound: false };
    try {
      const changed = await rpc.call(node, 'backups.changed-files-here', { app }, { signal, timeoutMs: MINUTE });
      return changed.map((path) => ({ ...view, path, state: 'changed' }));
    } catch (error) {
      signal.throwIfAborted();
      const state = isLinkFailure(error) ? 'unchecked' : 'changed';
      return targets.map((path) => ({ ...view, path, state, error: messageOf(error) }));
    }
  };
  const views = (await Promise.all([...new Set(replicas.map(({ node }) => node))].map(onNode))).flat();
  return [...new Map(views.map((view) => [`${view.state} ${view.path}`, view])).values()];
}

/** Returns the paths in the app's containers of the mounted files that differ, on this node, from the deployed ones. */
export async function changedFilesHere(platform: Platform, app: string): Promise<string[]> {
  const { spec } = (await platform.api.call('services.definitions', {})).find(({ name }) => name === app) ?? {};
  const changed: string[] = [];
  for (const { target, path, bundle } of spec === undefined ? [] : writableCopiesOf(app, spec)) {
    const present = await platform.machine.use(LIVE_FILES).digestOf(path);
    if (present === undefined) continue;
    const [deployed] = await (await platform.use('services')).filesOf(app, bundle);
    if (present !== hash('sha256', Buffer.from(deployed?.content ?? '', 'base64'))) changed.push(target);
  }
  return changed;
}
