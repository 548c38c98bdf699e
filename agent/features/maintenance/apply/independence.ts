/** Which of an apply file's apps may start before the earlier ones are healthy. Pure. */
import type { DeploymentPlan, DeployRequest } from '#agent/features/deploy/services/public/deployment.ts';
import { dataPathsOf } from '#agent/features/deploy/services/public/host-data.ts';
import type { SourceFile } from '#agent/features/deploy/services/public/source.ts';
import { publishedPorts } from '#agent/platform/workloads/container-spec.ts';

export interface PlannedApp {
  readonly request: DeployRequest;
  /** Undefined if the app cannot be planned before the file's other changes. */
  readonly plan: DeploymentPlan | undefined;
}

/** What one app could share with another. */
interface Traits {
  /** The names, ports and addresses by which others reach the app. */
  readonly endpoints: readonly string[];
  /** The words of its Compose files, variables and mounted files, without the ports inside its own containers. */
  readonly words: ReadonlySet<string>;
  /** The shared networks that it joins. */
  readonly networks: readonly string[];
  /** The folders of the node in which it keeps data, each with a slash at its end. */
  readonly folders: readonly string[];
}

/**
 * Returns the names of the apps that may start while the apps directly before them still roll out. The file's order is
 * the only way to state a dependency, so any sign of one keeps that order. Updates stay one at a time, so that a fault
 * in something that they share stops one app only.
 */
export function concurrentApps(apps: readonly PlannedApp[]): ReadonlySet<string> {
  const concurrent = new Set<string>();
  let underWay: Traits[] = [];
  for (const { request, plan } of apps) {
    if (plan?.change !== 'created') {
      underWay = [];
      continue;
    }
    const traits = traitsOf(request, plan);
    const isIndependent = underWay.length > 0 && !underWay.some((earlier) => mayNeed(traits, earlier));
    if (isIndependent) concurrent.add(plan.name);
    else underWay = [];
    underWay.push(traits);
  }
  return concurrent;
}

function mayNeed(app: Traits, earlier: Traits): boolean {
  const overlaps = (folder: string): boolean =>
    earlier.folders.some((other) => other.startsWith(folder) || folder.startsWith(other));
  return (
    earlier.endpoints.some((endpoint) => app.words.has(endpoint) || app.endpoints.includes(endpoint)) ||
    earlier.networks.some((network) => app.networks.includes(network)) ||
    app.folders.some(overlaps)
  );
}

function traitsOf({ target }: DeployRequest, { name, spec }: DeploymentPlan): Traits {
  const containers = Object.values(spec.containers ?? {});
  const { files = {}, variables = {} } = target.kind === 'compose' ? target.source : {};
  const text = [...Object.values(files).map(textOf), ...Object.values(variables)].join('\n').toLowerCase();
  // Compose writes the dashes of an app's name as underscores too, as in `my_app_default`.
  const spellings = [text, text.replaceAll('_default', '').replaceAll('_', '-')];
  const words = new Set(spellings.flatMap((each) => each.match(/\d+(?:\.\d+){3}|[a-z\d-]+/g) ?? []));
  for (const { container } of containers.flatMap(({ ports = [] }) => ports)) words.delete(String(container));
  const ports = [...publishedPorts(spec.containers), ...(spec.publish?.ports ?? [])].map(({ port }) => String(port));
  return {
    endpoints: [name, spec.publish?.name, spec.publish?.address, ...ports].filter((each) => each !== undefined),
    words,
    networks: containers.flatMap(({ networks = [] }) => networks),
    folders: dataPathsOf(spec).map((path) => path.replace(/\/*$/, '/')),
  };
}

const textOf = (file: SourceFile): string =>
  typeof file === 'string' ? file : Buffer.from(file.content ?? '', 'base64').toString();
