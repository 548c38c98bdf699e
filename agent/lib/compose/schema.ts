/** Every key of the Compose specification, with its form in the model. */
import {
  child,
  derived,
  entriesOf,
  type Field,
  FieldError,
  isList,
  isMapping,
  itemsOf,
  type Json,
  textOf,
  withDefaults,
  withEntries,
} from './field.ts';
import {
  all,
  anything,
  bytes,
  decimal,
  dictionary,
  duration,
  flag,
  type Form,
  integer,
  kept,
  list,
  named,
  nullable,
  oneOf,
  oneOrMore,
  pairs,
  path,
  record,
  short,
  text,
  texts,
  pipe,
} from './forms.ts';
import { DEPENDENCY_DEFAULTS } from './project-defaults.ts';
import { cleanPath, expandDevice, expandMount, expandPorts, splitCommand } from './short-forms.ts';

const defaults = (form: Form, values: Readonly<Record<string, Json>>): Form =>
  pipe(form, (field) => withDefaults(field, values));
const under = (key: string, long: Form): Form => short((field) => ({ [key]: textOf(field) }), long);
const labels = pairs('');
const command = kept(nullable(short((field, { findings }) => splitCommand(field, findings), texts)));

const longPort = defaults(
  record({ ...all(text, 'name mode host_ip published protocol app_protocol'), target: integer }),
  { mode: 'ingress', protocol: 'tcp' },
);
const ports = pipe(list(short(expandPorts, anything)), (field, scope, key) =>
  list(longPort)(
    { ...field, value: itemsOf(field).flatMap((item) => (isList(item.value) ? item.value : [item])) },
    scope,
    key,
  ),
);

const longMount = record({
  type: oneOf('bind', 'volume', 'tmpfs', 'image', 'npipe', 'cluster'),
  ...all(text, 'source target consistency'),
  read_only: flag,
  bind: pipe(record({ ...all(text, 'selinux propagation recursive'), create_host_path: kept(flag) }), (field) =>
    child(field, 'create_host_path')?.value === true ? withEntries(field, [['create_host_path', undefined]]) : field,
  ),
  volume: record({ labels, nocopy: flag, subpath: text }),
  tmpfs: record({ size: bytes, mode: integer }),
  image: record({ subpath: text }),
});
const mount = pipe(
  short((field, { findings }) => expandMount(field, findings), longMount),
  (field, scope) => {
    const [type, source, target] = ['type', 'source', 'target'].map((key) => child(field, key));
    const isBind = type?.value === 'bind';
    if (type === undefined || target === undefined || (isBind && source === undefined))
      throw new FieldError(field.at, 'a mount needs type, source and target');
    return withEntries(field, [
      ['source', isBind && source !== undefined ? path(source, scope, 'source') : source],
      ['target', derived(target, cleanPath(textOf(target)))],
    ]);
  },
);

const fileMode: Form = (field, _scope, key) => {
  const mode =
    typeof field.value === 'number'
      ? field.value
      : /^[0-7]+$/.test(textOf(field))
        ? Number.parseInt(textOf(field), 8)
        : undefined;
  if (mode === undefined) throw new FieldError(field.at, `${key}: expected permissions such as 0440`);
  return derived(field, `0${mode.toString(8)}`);
};
const fileReference = under('source', record({ ...all(text, 'source target uid gid'), mode: fileMode }));

/** Converts `extra_hosts` to a list of `HOST=ADDRESS` items. */
const extraHosts: Form = (field, scope, key) => {
  const lines = isMapping(field.value)
    ? entriesOf(field).flatMap(([host, entry]) =>
        itemsOf(oneOrMore(text)(entry, scope, host)).map((item) => derived(item, `${host}=${textOf(item)}`)),
      )
    : itemsOf(texts(field, scope, key));
  const value = lines.flatMap((line) => {
    const [, host, addresses] = /^([^=:]+)[=:](.*)$/.exec(textOf(line)) ?? [];
    if (addresses === undefined) throw new FieldError(line.at, `${key}: expected HOST:ADDRESS`);
    const entries = addresses.split(',').map((address) => `${host}=${address.replace(/^\[(.+)\]$/, '$1')}`);
    return entries.map((entry) => ({ ...derived(line, entry), spelling: { typed: textOf(line), text: entry } }));
  });
  return { at: field.at, value };
};

const ulimits = dictionary((field, scope, key) => {
  if (isMapping(field.value)) return record({ soft: integer, hard: integer })(field, scope, key);
  const limit = integer(field, scope, key);
  return limit.value === 0 ? derived(field, {}) : limit;
});

const deviceRequest = pipe(
  record({
    ...all(texts, 'capabilities device_ids'),
    driver: text,
    options: labels,
    count: short((field) => textOf(field).replace(/^all$/i, '-1'), integer),
  }),
  (field) => (child(field, 'device_ids') === undefined ? withDefaults(field, { count: -1 }) : field),
);
const resource = record({
  cpus: decimal,
  memory: bytes,
  pids: integer,
  devices: list(deviceRequest),
  generic_resources: anything,
});
const updateConfig = record({
  parallelism: kept(integer),
  ...all(
    pipe(duration, (field) => (field.value === '0s' ? derived(field, '') : field)),
    'delay monitor',
  ),
  ...all(text, 'failure_action order'),
  max_failure_ratio: decimal,
});
const deploy = record({
  ...all(text, 'mode endpoint_mode'),
  replicas: kept(integer),
  labels,
  ...all(updateConfig, 'update_config rollback_config'),
  resources: record(all(resource, 'limits reservations')),
  restart_policy: record({ condition: text, ...all(duration, 'delay window'), max_attempts: kept(integer) }),
  placement: record({ constraints: texts, preferences: anything, max_replicas_per_node: integer }),
});

const buildContext: Form = (field, scope, key) =>
  /^(?:\w[\w+-]*:\/\/|git@|github\.com\/|service:)/.test(textOf(field)) ? field : path(field, scope, key);
const build = record({
  context: buildContext,
  additional_contexts: pipe(labels, dictionary(buildContext)),
  ...all(text, 'dockerfile dockerfile_inline network target isolation provenance sbom'),
  ...all(texts, 'cache_from cache_to tags platforms entitlements no_cache_filter'),
  ...all(flag, 'no_cache pull privileged'),
  args: pairs(null),
  labels,
  ssh: anything,
  shm_size: bytes,
  extra_hosts: extraHosts,
  secrets: list(fileReference),
  ulimits,
});

const hook = record({
  command,
  ...all(text, 'image user working_dir'),
  ...all(flag, 'privileged per_replica'),
  environment: pairs(null),
});
const watch = defaults(
  record({
    path,
    ...all(text, 'action target'),
    ...all(oneOrMore(text), 'ignore include'),
    exec: defaults(hook, { command: null }),
    initial_sync: flag,
  }),
  { exec: { command: null } },
);
const throttles = list(record({ path: text, rate: bytes }));

const dependency = record({
  condition: oneOf('service_started', 'service_healthy', 'service_completed_successfully'),
  restart: flag,
  required: kept(flag),
});
/** A list of names states the defaults, so it overrides an earlier file's condition. A mapping changes only its keys. */
const dependencies: Form = (field, scope, key) =>
  named(isList(field.value) ? defaults(dependency, DEPENDENCY_DEFAULTS) : dependency)(field, scope, key);

const service = record({
  ...all(
    text,
    'cgroup cgroup_parent container_name cpuset domainname hostname image ipc isolation mac_address network_mode pid platform',
  ),
  ...all(text, 'restart runtime stop_signal user userns_mode uts working_dir'),
  ...all(
    texts,
    'cap_add cap_drop device_cgroup_rules dns_opt expose external_links group_add links profiles security_opt volumes_from',
  ),
  ...all(flag, 'oom_kill_disable privileged read_only stdin_open tty use_api_socket'),
  ...all(kept(flag), 'attach init'),
  ...all(integer, 'cpu_count cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares oom_score_adj pids_limit'),
  ...all(decimal, 'cpus cpu_percent'),
  ...all(bytes, 'mem_limit mem_reservation mem_swappiness memswap_limit shm_size'),
  ...all(command, 'command entrypoint'),
  ...all(labels, 'annotations labels storage_opt sysctls'),
  ...all(oneOrMore(text), 'dns_search tmpfs'),
  ...all(list(defaults(hook, { command: null })), 'pre_start post_start pre_stop'),
  ...all(anything, 'credential_spec models provider'),
  develop: record({ watch: list(watch) }),
  blkio_config: record({
    weight: integer,
    weight_device: anything,
    ...all(throttles, 'device_read_bps device_read_iops device_write_bps device_write_iops'),
  }),
  build: under('context', build),
  configs: list(fileReference),
  secrets: list(
    pipe(fileReference, (field) => withDefaults(field, { target: `/run/secrets/${textOf(child(field, 'source'))}` })),
  ),
  depends_on: dependencies,
  deploy,
  devices: list(short(expandDevice, record(all(text, 'source target permissions')))),
  dns: pipe(oneOrMore(text), (field) => ({ ...field, value: itemsOf(field).filter(({ value }) => value !== '') })),
  env_file: oneOrMore(under('path', record({ path, required: flag, format: oneOf('raw') }))),
  environment: pairs(null),
  extends: under('service', record({ service: text, file: path })),
  extra_hosts: extraHosts,
  gpus: short(() => [{}], list(deviceRequest)),
  healthcheck: record({
    test: short((field) => ['CMD-SHELL', textOf(field)], texts),
    ...all(duration, 'interval timeout start_period start_interval'),
    retries: kept(integer),
    disable: flag,
  }),
  label_file: oneOrMore(path),
  logging: record({ driver: text, options: labels }),
  networks: named(
    nullable(
      record({
        ...all(texts, 'aliases link_local_ips'),
        ...all(text, 'interface_name ipv4_address ipv6_address mac_address'),
        ...all(integer, 'priority gw_priority'),
        driver_opts: labels,
      }),
    ),
  ),
  ports,
  pull_policy: short((field) => textOf(field).replace('if_not_present', 'missing'), text),
  scale: kept(integer),
  stop_grace_period: duration,
  ulimits,
  volumes: list(mount),
});

/**
 * Returns the form of a top-level section of networks, volumes, secrets or configs. Also accepts the old spelling
 * `external: {name: …}`.
 */
function shared(forms: Readonly<Record<string, Form>>): Form {
  const form = record({ name: text, driver: text, driver_opts: labels, labels, external: flag, ...forms });
  return dictionary((field, scope, key) => {
    const external = child(field, 'external');
    if (!isMapping(external?.value)) return form(field, scope, key);
    const entries: [string, Field | undefined][] = [
      ['external', derived(external, true)],
      ['name', child(external, 'name') ?? child(field, 'name')],
    ];
    return form(withEntries(field, entries), scope, key);
  });
}

const pool = record({ ...all(text, 'subnet gateway ip_range'), aux_addresses: labels });
const fileObject = { file: path, ...all(text, 'environment content template_driver') };

export const composeFile = record({
  ...all(text, 'version name'),
  include: list(under('path', record({ ...all(oneOrMore(path), 'path env_file'), project_directory: path }))),
  services: dictionary(service),
  networks: shared({
    ...all(flag, 'internal attachable'),
    ...all(kept(flag), 'enable_ipv4 enable_ipv6'),
    ipam: record({ driver: text, config: list(pool), options: labels }),
  }),
  volumes: shared({}),
  secrets: shared(fileObject),
  configs: shared(fileObject),
  models: anything,
});
