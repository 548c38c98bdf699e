/** The containers of an app on each of its nodes, as `app list`, `ps` and `stats` show them. Pure. */
import { portText } from '#agent/features/deploy/services/public/field-texts.ts';
import type { ContainerView, ServiceView } from '#agent/features/deploy/services/public/schemas.ts';
import { formatDuration } from '#core/terminal/duration.ts';

export interface Container extends Omit<ContainerView, 'state'> {
  readonly app: string;
  readonly node: string | null;
  readonly state: string;
  readonly image: string;
  readonly ports: readonly string[];
  readonly memoryLimitBytes?: number | undefined;
}

interface Row {
  readonly replica: ServiceView['replicas'][number] | undefined;
  readonly container: Container;
}

export function containerRows({ name: app, spec, previous, version, replicas }: ServiceView): readonly Row[] {
  return (replicas.length > 0 ? replicas : [undefined]).flatMap((replica) => {
    const isCurrent = replica === undefined || (replica.runningVersion ?? replica.version) === version;
    const running = isCurrent ? spec : (previous ?? spec);
    return Object.entries(running.containers ?? {}).map(
      ([name, { image, ports = [], memoryBytes = running.memoryBytes }]): Row => {
        const reported = replica?.containers?.find((each) => each.name === name);
        const isStopped = replica === undefined ? spec.replicas === 0 : replica.stopped?.includes(name) === true;
        const ofReplica = replica?.isAway === true ? 'away' : (replica?.state ?? 'pending');
        const container = {
          ...reported,
          app,
          name,
          node: replica?.node ?? null,
          state: isStopped ? 'stopped' : (reported?.state ?? ofReplica),
          image: replica?.images?.[name] ?? image,
          ports: ports.map(portText),
          memoryLimitBytes: memoryBytes,
        };
        return { replica, container };
      },
    );
  });
}

/** Describes a container's state as Docker does, such as "up 3h (healthy)" or "exited (1)". */
export function statusText({ state, uptimeMs, exitCode }: Container): string {
  const code = exitCode === undefined ? '' : ` (${String(exitCode)})`;
  if (state === 'completed' || state === 'failed') return `exited${code}`;
  if (state === 'restarting') return `restarting${code}`;
  // The app is failing, and its node has no such container.
  if (state === 'failing') return 'not running';
  if (uptimeMs === undefined) return state;
  return `up ${formatDuration(uptimeMs)}${state === 'running' ? '' : ` (${state})`}`;
}
