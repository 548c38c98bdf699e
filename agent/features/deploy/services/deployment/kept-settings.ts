/** Keeps, in a deployment from a file, the settings that the owner has made by commands. */
import { isDeepStrictEqual } from 'node:util';
import { listOf } from '#agent/platform/contract/answers.ts';
import { memberNamed } from '#agent/platform/peers/selection.ts';
import { isTiedToNode } from '../placement/devices.ts';
import type { Effect, Target } from '../public/deployment.ts';
import { SERVICE_FIELDS } from '../public/fields.ts';
import type { ServiceSpec } from '../public/spec.ts';
import { portsOf } from '../public/versions.ts';
import {
  afterCommand,
  inferOverrides,
  isOfPublish,
  mergeOverrides,
  type Override,
  type Overrides,
} from '../records/overrides.ts';
import type { Draft } from './draft.ts';
import { withKeptNetworks } from './kept-networks.ts';

/** The words by which `service update --unset` knows a setting, where they differ from its key. */
const OPTION_NAMES: Readonly<Record<string, string>> = {
  ...Object.fromEntries(SERVICE_FIELDS.map(({ field, name }) => [field, name])),
  nodeEnv: 'env-on',
  volumes: 'volume',
  domains: 'domain',
  allow: 'allow-from',
  ports: 'publish-port',
  forwarded_for: 'forwarded-for',
  http: 'publish',
};

/** What a Compose file says besides its definition. */
export interface FileFacts {
  readonly spec: ServiceSpec;
  /** True if it has `publish: false`. */
  readonly isUnpublished: boolean;
}

/**
 * Returns the definition that a new one continues: the present one, or the last one of a removed app. A project with
 * other containers only has the same name.
 */
export function predecessorOf({ name, current, parts }: Draft, containers: object = {}): ServiceSpec | undefined {
  const specs = parts.records.historyOf(name).flatMap(({ spec }) => spec ?? []);
  const last = current ?? specs.at(-1);
  const isSameApp = Object.keys(last?.containers ?? {}).some((container) => Object.hasOwn(containers, container));
  if (last === undefined || (current === undefined && !isSameApp)) return undefined;
  const running = specs.findLast(({ replicas }) => replicas > 0);
  return last.replicas > 0 ? last : { ...last, replicas: running?.replicas ?? 1 };
}

/**
 * Returns a file's definition with the settings from commands, and notes them in the draft. `readEarlierFile` is called
 * only if the mesh has no complete record of those settings.
 */
export async function withKeptSettings<Spec extends ServiceSpec>(
  draft: Draft,
  { spec: file, isUnpublished }: FileFacts & { readonly spec: Spec },
  readEarlierFile: () => Promise<FileFacts | undefined> | FileFacts | undefined,
): Promise<Spec> {
  const { name, parts, isEdit = false } = draft;
  const members = parts.platform.members.list();
  const last = predecessorOf(draft, file.containers);
  draft.overrides = { settings: [], isComplete: true, isUnpublished, ...(isEdit && { isEdited: true }) };
  if (last === undefined) return file;

  const record = parts.records.deploymentsOf(name).overrides;
  const earlier = record?.isComplete === true ? undefined : await readEarlierFile();
  const recorded = record?.settings ?? [];
  const inferred = (record?.isComplete === true ? [] : inferOverrides(last, earlier?.spec))
    .filter(({ key }) => !recorded.some((each) => each.key === key))
    .filter(({ key }) => !isSetByMesh(key, last, isTiedToNode(members, last, last)));
  const withdrawsName = isUnpublished && (earlier ?? record)?.isUnpublished !== true;
  const { http } = last.publish ?? {};
  const losesPage = typeof http === 'number' && last.port === undefined && !portsOf(file).includes(String(http));
  const isUsable = ({ key, isInSource }: Override): boolean =>
    !(withdrawsName && isOfPublish(key)) && !(losesPage && key === 'publish http') && !(isEdit && isInSource === true);

  const on = file.on.map((node) => memberNamed(members, node)?.aid ?? node);
  const present = { ...last, on: last.on.filter((node) => parts.nodes.find(node) !== undefined) };
  const { spec, kept } = mergeOverrides({ ...file, on }, present, [...recorded, ...inferred].filter(isUsable));
  const inSource = isEdit ? recorded.filter(({ isInSource }) => isInSource === true) : [];
  draft.overrides = { ...draft.overrides, settings: [...kept.map(({ key, base }) => ({ key, base })), ...inSource] };
  if (kept.length > 0)
    draft.effects.push({ kind: 'kept-setting', level: 'notice', subject: name, text: describeKept(name, kept, spec) });
  const keepsNodes = kept.some(({ key }) => key === 'on');
  const others = parts.records.all().flatMap(({ key, value }) => (key === name ? [] : { name: key, spec: value.spec }));
  const containers = spec.containers && withKeptNetworks(name, spec.containers, last.containers, others);
  const merged = { ...spec, ...(containers && { containers }), on: keepsNodes ? spec.on : file.on };
  return withContainerSettings(merged, file, last);
}

/** Returns the definition that a signed `apply` last gave to a service, if its history still has that. */
export function lastAppliedOf({ name, parts }: Draft): FileFacts | undefined {
  const spec = parts.records.historyOf(name).findLast(({ author }) => author?.delegation !== undefined)?.spec;
  return spec == null ? undefined : { spec, isUnpublished: false };
}

/** Returns the question before the owner's files replace edits that were made in the mesh. */
export function replacedEdits({ name, current, parts, overrides }: Draft): readonly Effect[] {
  const wasEdited = current?.containers !== undefined && parts.records.deploymentsOf(name).overrides?.isEdited === true;
  if (!wasEdited || overrides === undefined || overrides.isEdited === true) return [];
  const text = `The files of ${name} have been edited in the mesh, as on the web page, and this replaces them. To keep those edits, start from \`robonet app export ${name} FOLDER\`.`;
  return [{ kind: 'other-origin', level: 'confirm', subject: name, text }];
}

/** Returns the nodes that the app may use, and notes a choice by `app up --on` as a setting from a command. */
export function withChosenNodes(draft: Draft, spec: ServiceSpec, chosen: readonly string[] = []): readonly string[] {
  const { overrides, isEdit, parts } = draft;
  // A stored source has the choice of an earlier command, which a later command may have changed.
  if (chosen.length === 0 || isEdit === true || overrides === undefined) return spec.on;
  const idsOf = (nodes: readonly string[]): Partial<ServiceSpec> => ({
    on: nodes.map((node) => memberNamed(parts.platform.members.list(), node)?.aid ?? node),
  });
  draft.overrides = { ...overrides, settings: afterCommand(overrides.settings, idsOf(spec.on), idsOf(chosen)) };
  return chosen;
}

/** Returns the record of the settings from commands after a deployment, or undefined if it stays as it is. */
export function overridesAfter(
  { name, current, parts, overrides, isEdit }: Draft,
  target: Target,
  spec: ServiceSpec,
): Overrides | undefined {
  if (overrides !== undefined) {
    if (isEdit !== true || current?.failover === spec.failover) return overrides;
    // The page's button for the failover edits the stored source.
    const edited = afterCommand(overrides.settings, { failover: current?.failover }, { failover: spec.failover });
    return { ...overrides, settings: edited.map((each) => ({ ...each, isInSource: each.key === 'failover' })) };
  }
  if (target.kind !== 'spec' && target.kind !== 'place') return undefined;
  // A restored definition comes with its source, from which the next deployment infers the settings.
  const isRestored = target.kind === 'spec' && target.source !== undefined;
  if (isRestored) return { settings: [], isComplete: false };
  const record = parts.records.deploymentsOf(name).overrides ?? { settings: [], isComplete: false };
  if (current !== undefined) {
    const settings = afterCommand(record.settings, current, spec);
    return isDeepStrictEqual(settings, record.settings) ? undefined : { ...record, settings };
  }
  return spec.containers === undefined ? { settings: afterCommand([], {}, spec), isComplete: true } : undefined;
}

/** Whether a deployment may have added this setting to an app's file by itself. */
function isSetByMesh(key: string, { containers }: ServiceSpec, isTied: boolean): boolean {
  if (key === 'on') return isTied;
  // `app up --canary` applies to one deployment, so that a node that is off later blocks no update.
  if (key === 'canary') return true;
  return containers !== undefined && /^(?:mode|volumes \S+)$/.test(key);
}

/** Adds the mounts and the port mapping that `--volume` and `--port` have given to an app's container. */
function withContainerSettings<Spec extends ServiceSpec>(spec: Spec, file: ServiceSpec, last: ServiceSpec): Spec {
  if (spec.containers === undefined) return spec;
  const added = Object.keys(spec.volumes ?? {}).filter((volume) => file.volumes?.[volume] === undefined);
  const containers = Object.entries(spec.containers).map(([name, container]) => {
    const { mounts = [], ports = [] } = container;
    const earlier = last.containers?.[name];
    const keptMounts = (earlier?.mounts ?? [])
      .filter((mount) => mount.type === 'volume' && added.includes(mount.source))
      .filter(({ target }) => !mounts.some((mount) => mount.target === target));
    const keptPorts = (earlier?.ports ?? [])
      .filter(({ host }) => host !== undefined && host === spec.port)
      .filter(({ host }) => !ports.some((port) => port.host === host));
    return [
      name,
      {
        ...container,
        ...(keptMounts.length > 0 && { mounts: [...mounts, ...keptMounts] }),
        ...(keptPorts.length > 0 && { ports: [...ports, ...keptPorts] }),
      },
    ] as const;
  });
  return { ...spec, containers: Object.fromEntries(containers) };
}

function optionOf(key: string): string {
  const [field = '', entry] = key.split(' ');
  if (field === 'env' || field === 'secrets') return entry ?? field;
  const word = field === 'publish' ? (entry ?? field) : field;
  return OPTION_NAMES[word] ?? word;
}

function describeKept(name: string, kept: readonly Override[], { publish }: ServiceSpec): string {
  const keys = kept.map(({ key }) => key).filter((key) => publish !== undefined || !isOfPublish(key));
  const options = [...new Set(keys.map(optionOf))];
  const shown = options.map((option) => (option === 'address' ? `address ${publish?.address ?? '(none)'}` : option));
  const sentences = [];
  if (options.length > 0)
    sentences.push(
      `${name} keeps these settings from earlier commands: ${listOf(shown, Infinity)}. To change one, give it a new value in the file, or run \`robonet service update ${name} --unset ${options.at(-1) ?? ''}\`.`,
    );
  if (keys.length < kept.length)
    sentences.push(`${name} stays without a name. To give it one, run \`robonet service update ${name} --publish\`.`);
  return sentences.join(' ');
}
