/** Completes the merged files: profiles, environment files, defaults and references. */
import { nearest } from '#core/terminal/suggest.ts';
import { readDotenv } from './dotenv.ts';
import {
  child,
  derived,
  entriesOf,
  type Field,
  itemsOf,
  mapEntries,
  textOf,
  withDefaults,
  withEntries,
} from './field.ts';
import { type Context, readEnvironmentText, RESOURCES } from './sources.ts';

interface Project {
  readonly name: string;
  readonly profiles: readonly string[];
  /**
   * The services that the user named. If there are any, only they and their dependencies are enabled, whatever their
   * profiles.
   */
  readonly services: readonly string[];
}

export function resolve(context: Context, root: Field, project: Project): Field {
  const declared = child(root, 'services') ?? derived(root, {});
  const chosen = withDependencies(context, declared, project.services);
  const services = mapEntries(declared, (service, name) => {
    const profiles = itemsOf(child(service, 'profiles')).map(textOf);
    const isInProfile =
      profiles.length === 0 || project.profiles.some((profile) => profile === '*' || profiles.includes(profile));
    const isEnabled = project.services.length > 0 ? chosen.has(name) : isInProfile;
    return isEnabled ? withLabels(context, withEnvironment(context, complete(context, service))) : undefined;
  });
  checkServices(context, services, declared);
  const resources = RESOURCES.map((kind): [string, Field] => {
    const used = entriesOf(services).flatMap(([, service]) => referencesOf(service, kind));
    const section = withDefaults(child(root, kind) ?? derived(root, {}), kind === 'networks' ? { default: {} } : {});
    for (const [name, { at }] of used)
      if (child(section, name) === undefined)
        context.findings.error(at, `'${name}' is not declared; add it to the top-level ${kind}: section`);
    const usedNames = new Set(used.map(([name]) => name));
    const kept = mapEntries(section, (resource, key) => {
      if (!usedNames.has(key)) return undefined;
      const name = child(resource, 'external')?.value === true ? key : `${project.name}_${key}`;
      return withDefaults(resource, kind === 'networks' ? { name, ipam: {} } : { name });
    });
    return [kind, { ...kept, isOptional: true }];
  });
  return withEntries(root, [
    ['version', undefined],
    ['name', derived(root, project.name)],
    ['services', { ...services, isOptional: false }],
    ...resources,
  ]);
}

function withDependencies({ findings }: Context, declared: Field, names: readonly string[]): ReadonlySet<string> {
  const known = entriesOf(declared).map(([name]) => name);
  for (const name of names.filter((each) => !known.includes(each)))
    findings.error(
      declared.at,
      `'${name}' is neither a Compose file nor a service; the services are ${known.join(', ')}`,
    );
  const chosen = new Set(names);
  // The loop also visits the names that it adds.
  for (const name of chosen) {
    const service = child(declared, name);
    for (const [other, dependency] of service === undefined ? [] : entriesOf(dependenciesOf(service))) {
      const hasProfile = itemsOf(child(declared, other, 'profiles')).length > 0;
      if (child(dependency, 'required')?.value === true || !hasProfile) chosen.add(other);
    }
  }
  return chosen;
}

function complete({ lookup }: Context, service: Field): Field {
  const [build, deploy, hosts, scale] = ['build', 'deploy', 'extra_hosts', 'scale'].map((key) => child(service, key));
  const hasNetwork =
    entriesOf(child(service, 'networks')).length > 0 ||
    ['network_mode', 'provider'].some((key) => child(service, key) !== undefined);
  const completeBuild = (given: Field): Field => {
    const args = child(given, 'args');
    const hasText = child(given, 'dockerfile_inline') !== undefined;
    const filled = hasText ? given : withDefaults(given, { dockerfile: 'Dockerfile' });
    const inherit = (value: Field, name: string): Field | undefined =>
      value.value !== null ? value : lookup(name) === undefined ? undefined : derived(value, lookup(name));
    return withEntries(filled, [['args', args && mapEntries(args, inherit)]]);
  };
  return withEntries(withDefaults(service, { command: null, entrypoint: null }), [
    ['build', build && completeBuild(build)],
    [
      'deploy',
      deploy &&
        withDefaults(deploy, {
          resources: {},
          placement: {},
          ...(scale !== undefined && { replicas: Number(scale.value) }),
        }),
    ],
    ['extra_hosts', hosts && { ...hosts, value: itemsOf(hosts).toSorted((a, b) => (textOf(a) < textOf(b) ? -1 : 1)) }],
    ['networks', hasNetwork ? child(service, 'networks') : derived(service, { default: null })],
    ['depends_on', dependenciesOf(service)],
  ]);
}

/**
 * Returns a service's `depends_on`, including the dependencies that links, shared namespaces and shared volumes imply.
 */
function dependenciesOf(service: Field): Field {
  const implied = (origin: Field, name: string, restart: boolean): [string, Field] => [
    name,
    derived(origin, { condition: 'service_started', ...(restart && { restart }), required: true }),
  ];
  const first = (item: Field): string => textOf(item).split(':')[0] ?? '';
  const namespaces = ['network_mode', 'ipc', 'pid', 'uts', 'cgroup'].flatMap((key) => child(service, key) ?? []);
  const entries = [
    ...itemsOf(child(service, 'volumes_from')).flatMap((item) =>
      first(item) === 'container' ? [] : [implied(item, first(item), false)],
    ),
    ...namespaces.flatMap((item) =>
      first(item) === 'service' ? [implied(item, textOf(item).slice('service:'.length), true)] : [],
    ),
    ...itemsOf(child(service, 'links')).map((item) => implied(item, first(item), true)),
    ...entriesOf(child(service, 'depends_on')),
  ];
  return { at: (child(service, 'depends_on') ?? service).at, value: new Map(entries), isOptional: true };
}

function withEnvironment(context: Context, service: Field): Field {
  const { host, findings, lookup, environmentFiles } = context;
  const given = mapEntries(child(service, 'environment') ?? derived(service, {}), (entry, name) =>
    entry.value === null ? { ...derived(entry, entry.lookup?.(name)), isPrivate: true } : entry,
  );
  const variables = new Map<string, Field>();
  const outer = (name: string): string | undefined =>
    lookup(name) ?? (child(given, name)?.value == null ? undefined : textOf(child(given, name)));
  for (const entry of itemsOf(child(service, 'env_file'))) {
    const file = textOf(child(entry, 'path'));
    if (child(entry, 'required')?.value === false && host.kindOf(file) === 'missing') continue;
    environmentFiles.add(file);
    findings.attempt(() =>
      readDotenv(
        readEnvironmentText(context, file, entry.at),
        file,
        variables,
        outer,
        findings,
        child(entry, 'format') !== undefined,
      ),
    );
  }
  return withEntries(service, [
    ['environment', { at: given.at, value: new Map([...variables, ...entriesOf(given)]), isOptional: true }],
    ['env_file', undefined],
  ]);
}

function withLabels(context: Context, service: Field): Field {
  const { findings } = context;
  const files = child(service, 'label_file');
  if (files === undefined) return service;
  const labels = new Map<string, Field>();
  for (const file of itemsOf(files))
    findings.attempt(() =>
      readDotenv(readEnvironmentText(context, textOf(file), file.at), textOf(file), labels, () => undefined, findings),
    );
  return withEntries(service, [
    ['labels', { at: files.at, value: new Map([...labels, ...entriesOf(child(service, 'labels'))]), isOptional: true }],
  ]);
}

function referencesOf(service: Field, kind: (typeof RESOURCES)[number]): [string, Field][] {
  if (kind === 'networks') return entriesOf(child(service, kind));
  return [...itemsOf(child(service, kind)), ...itemsOf(child(service, 'build', kind))]
    .filter((item) => kind !== 'volumes' || child(item, 'type')?.value === 'volume')
    .map((item): [string, Field] => [textOf(child(item, 'source')), item])
    .filter(([name]) => name !== '');
}

function checkServices({ findings }: Context, services: Field, declared: Field): void {
  const acyclic = new Set<string>();
  const visit = (name: string, chain: readonly string[]): void => {
    if (acyclic.has(name)) return;
    for (const [other, { at }] of entriesOf(child(services, name, 'depends_on'))) {
      if (chain.includes(other))
        findings.error(at, `the dependencies form a cycle (${[...chain, other].join(' -> ')}); remove one`);
      else visit(other, [...chain, other]);
    }
    acyclic.add(name);
  };
  for (const [name, service] of entriesOf(services)) {
    visit(name, [name]);
    if (!['image', 'build', 'provider'].some((key) => child(service, key)?.value))
      findings.error(service.at, `${name} has no image; add \`image:\``);
    const mode = child(service, 'network_mode');
    if (mode?.value && entriesOf(child(service, 'networks')).length > 0)
      findings.error(mode.at, 'network_mode and networks exclude each other; remove one');
    const test = itemsOf(child(service, 'healthcheck', 'test'))[0];
    if (test !== undefined && !['CMD', 'CMD-SHELL', 'NONE'].includes(textOf(test)))
      findings.error(test.at, 'test: the list must start with CMD, CMD-SHELL or NONE');
    for (const [other, dependency] of entriesOf(child(service, 'depends_on'))) {
      if (child(services, other) !== undefined) continue;
      const profile = textOf(itemsOf(child(declared, other, 'profiles'))[0]);
      const suggestion = findings.isWorthSuggesting ? nearest(other, new Map(entriesOf(declared)).keys()) : undefined;
      if (profile === '')
        findings.error(
          dependency.at,
          `there is no service '${other}'; ${suggestion === undefined ? 'remove it' : `did you mean ${suggestion}?`}`,
        );
      else if (child(dependency, 'required')?.value === true)
        findings.error(dependency.at, `${other} is not enabled; add --profile ${profile}`);
    }
  }
}
