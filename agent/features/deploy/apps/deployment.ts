/** Compares an app with what runs, and deploys it. */
import { relative } from 'node:path';
import type { AgentClient } from '#agent/api/client.ts';
import { approved } from '#agent/lib/approvals/approval.ts';
import { pullImages } from '#agent/lib/images/pull-progress.ts';
import type { ServiceSpec, ServiceView } from '#agent/features/deploy/services/contract.ts';
import { archiveOf, withProgress } from '#agent/lib/volumes/archive.ts';
import { REPLICATION_SKILL } from '#agent/lib/volumes/support.ts';
import {
  containerGrants,
  type ContainerMount,
  type Containers,
  isBoundToNode,
} from '#agent/platform/workloads/container-spec.ts';
import { eligibility } from '#agent/platform/workloads/eligibility.ts';
import { Fault } from '#core/errors/fault.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import type { NodeView } from '#mesh/node/state/views.ts';
import { putBundle, readBundle } from './bundle.ts';
import { describeChanges } from './difference.ts';
import { errors } from '#agent/lib/compose/errors.ts';
import { APP_LIMITS as LIMITS } from '#agent/lib/compose/limits.ts';
import { hostsFor, pinned } from './placement.ts';
import { planPrivateValues } from './private-values.ts';
import type { App } from '#agent/lib/compose/translation/app.ts';
import { PRIVATE_VALUES } from '#agent/lib/compose/translation/draft.ts';
import { pendingDigest } from '#agent/lib/compose/translation/mounts.ts';

export interface Deployment {
  readonly name: string;
  /** The difference to what runs; empty if there is none. */
  readonly changes: readonly string[];
  /** What the user must confirm and the mesh approve; null if nothing. */
  readonly privileges: string | null;
  /** Returns the version to wait for. */
  readonly submit: () => Promise<string>;
}

interface Options {
  readonly reason: string | undefined;
  /** Ask the registries for newer images. */
  readonly pull?: boolean;
}

/** Changes nothing until `submit`. */
export async function planApp(
  client: AgentClient,
  given: App,
  { reason, pull }: Options,
  context: VerbContext,
): Promise<Deployment> {
  const { output, signal } = context;
  const { name } = given;
  const bundles = given.uploads.map(readBundle);
  const current = (await client.call('services.list', {}, { signal })).find((service) => service.name === name);
  if (current !== undefined && current.spec.containers === undefined)
    throw new Fault(errors['RN-APP-001'], `${name} is the name of a service that is not an app`, {
      next: 'Choose another name with --name.',
    });
  const volumes = (await client.call('volumes.list', {}, { signal }))
    .filter(({ service }) => service === name)
    .map((volume) => volume.name);
  const app = await pinned(client, given, current, volumes.length > 0, context);
  const hosts = await hostsFor(client, app, signal);
  const history = (await client.call('services.history', {}, { signal })).filter((entry) => entry.name === name);
  const kept = [
    current?.spec,
    current?.previous,
    ...history.slice(-LIMITS.secretVersionsMax).map(({ spec }) => spec),
  ].filter((spec) => spec != null);
  const values = app.privateValues.size === 0 ? undefined : await planPrivateValues(client, app, hosts, kept, context);
  const seeds = [...app.seeds].filter(([volume]) => !volumes.includes(volume));
  for (const [volume, { path }] of app.seeds)
    if (volumes.includes(volume))
      output.note(
        printable(
          `${shown(path)} is not copied, because the volume exists. To replace its contents, run \`robonet volume import ${name}/${volume} ${shown(path)}\`.`,
        ),
      );

  // The rights are checked before anything is stored.
  for (const [volume] of volumes.length > 0 || current?.isProtected === true ? seeds : [])
    await client.call('volumes.import', { volume: `${name}/${volume}`, dryRun: true }, { signal });

  const specOf = async (dryRun: boolean): Promise<App['spec']> => {
    const digests = new Map<string, string>();
    for (const [index, bundle] of bundles.entries())
      digests.set(pendingDigest(index), await putBundle(client, bundle, dryRun, signal));
    const wanted = withFiles(app.spec.containers, digests);
    const refreshed = Object.entries(wanted).filter(
      ([container]) => pull === true || app.alwaysPulled.includes(container),
    );
    const fresh = await pullImages(client, Object.fromEntries(refreshed), context, { refresh: true, dryRun });
    const containers = await pullImages(client, { ...wanted, ...fresh }, context, { dryRun });
    const secrets = { ...app.spec.secrets, ...(values && { [PRIVATE_VALUES]: values.secret }) };
    return { ...app.spec, containers, secrets, generation: current?.spec.generation };
  };
  const spec = await specOf(true);
  const request = { name, ifRevision: current?.revision ?? 0, reason };
  // No node could run it before its secret exists.
  const previewed = values?.pending == null ? spec : withoutPrivateValues(spec);
  const { diff, needsApproval, version } = await client.call(
    'services.apply',
    { ...request, spec: previewed, dryRun: true },
    { signal },
  );
  const hasNewValues = values !== undefined && values.secret !== current?.spec.secrets[PRIVATE_VALUES];
  const described = [
    ...describeChanges(current?.spec.containers ?? {}, spec.containers),
    ...diff.filter((line) => !/^(?:container |secrets:|volumes: \(none\)|replicas: \(none\) -> 1$)/.test(line)),
    ...(hasNewValues ? [`private values: ${current === undefined ? 'new' : 'changed'}`] : []),
    ...(values?.pending == null ? [] : [`private values: encrypt for ${values.pending.nodes.join(', ')}`]),
    ...seeds.map(([volume, { path }]) => `volume ${volume}: fill from ${shown(path)}`),
  ];
  const changes = (described.length > 0 ? described : diff).map(printable);
  const privileges = needsApproval || values?.pending != null ? privilegesOf(spec) : null;

  const submit = async (): Promise<string> => {
    if (changes.length === 0 && privileges === null) return version;
    const final = await specOf(false);
    await values?.pending?.store();
    for (const [volume, { path }] of seeds) {
      output.note(printable(`Copying ${shown(path)} into the volume ${volume}.`));
      const on = volumes.length > 0 ? undefined : (current?.replicas[0]?.aid ?? holderFor(final, hosts));
      await client.call(
        'volumes.import',
        { volume: `${name}/${volume}`, on },
        { signal, body: withProgress(archiveOf(path), context, { bytes: 0 }) },
      );
    }
    return apply(client, { ...request, spec: final }, context);
  };
  return { name, changes, privileges, submit };
}

/** A change of a running app that needs no files. `specOf` pulls no layers when `dryRun` is set. */
export async function planChange(
  client: AgentClient,
  current: ServiceView,
  specOf: (dryRun: boolean) => Promise<ServiceSpec> | ServiceSpec,
  reason: string | undefined,
  context: VerbContext,
): Promise<Deployment> {
  const spec = await specOf(true);
  const request = { name: current.name, ifRevision: current.revision, reason };
  const { diff, needsApproval, version } = await client.call(
    'services.apply',
    { ...request, spec, dryRun: true },
    { signal: context.signal },
  );
  const described = [
    ...describeChanges(current.spec.containers ?? {}, spec.containers ?? {}),
    ...diff.filter((line) => !line.startsWith('container ')),
  ];
  return {
    name: current.name,
    changes: (described.length > 0 ? described : diff).map(printable),
    privileges: needsApproval ? privilegesOf(spec) : null,
    submit: async () =>
      diff.length === 0 && !needsApproval ? version : apply(client, { ...request, spec: await specOf(false) }, context),
  };
}

async function apply(
  client: AgentClient,
  input: { name: string; spec: ServiceSpec; ifRevision: number; reason: string | undefined },
  context: VerbContext,
): Promise<string> {
  const { request, version } = await client.call('services.apply', input, { signal: context.signal });
  return approved(client, { request, value: version }, context);
}

/** The node that gets the app's first volume, and so the app. Host paths were typed on this node, if on any. */
function holderFor({ needs, containers = {} }: ServiceSpec, hosts: readonly NodeView[]): string | undefined {
  const fits = (node: NodeView): boolean =>
    eligibility(node, { on: [], needs }).obstacles.length === 0 &&
    Object.values(containers).every(({ pin }) => pin?.architectures.includes(node.capabilities?.arch ?? '') !== false);
  const rank = (node: NodeView): number =>
    Number(isBoundToNode(containers) ? node.self : node.capabilities?.skills.includes(REPLICATION_SKILL));
  return hosts
    .filter((node) => node.liveness === 'up' && fits(node))
    .sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name))[0]?.aid;
}

function withFiles(containers: Containers, digests: ReadonlyMap<string, string>): Containers {
  const resolve = (mount: ContainerMount): ContainerMount =>
    mount.type === 'files' ? { ...mount, source: digests.get(mount.source) ?? mount.source } : mount;
  return Object.fromEntries(
    Object.entries(containers).map(([name, container]) => [
      name,
      { ...container, mounts: container.mounts?.map(resolve) },
    ]),
  );
}

function withoutPrivateValues(spec: ServiceSpec): ServiceSpec {
  const text = JSON.stringify(spec, (key, part: unknown) => {
    if (key === PRIVATE_VALUES) return undefined;
    return typeof part === 'object' && part !== null && 'secret' in part && part.secret === PRIVATE_VALUES ? '' : part;
  });
  return JSON.parse(text) as ServiceSpec;
}

function privilegesOf({ containers, secrets }: ServiceSpec): string {
  const names = Object.entries(secrets).map(([variable, secret]) =>
    variable === PRIVATE_VALUES ? 'its private values' : `the secret ${secret}`,
  );
  return [...containerGrants(containers), ...names].join(', ') || 'its protected data';
}

const shown = (path: string): string => (path.startsWith(`${process.cwd()}/`) ? `./${relative('.', path)}` : path);
