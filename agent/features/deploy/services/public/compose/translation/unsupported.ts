/** Reports every key that the translation has not used. */
import { child, type Field } from '#agent/lib/compose/field.ts';
import type { Draft } from './draft.ts';

/** A pattern for the start of a key's path, and the advice for that key. The first row that matches applies. */
type Row = readonly [keys: string, advice: string];

/** The keys that Docker Compose on Debian ignores too, or that describe only how it prints. */
const WITHOUT_EFFECT = [
  'attach|isolation|cpu_count|cpu_percent|mem_swappiness|oom_kill_disable|build.isolation',
  'deploy.(?:endpoint_mode|restart_policy.(?:delay|window)|resources.reservations.cpus)',
  'configs.(?:uid|gid|mode)',
].join('|');

/** The keys without which an app keeps its data, its clients and its results. Every other key is refused. */
const HARMLESS: readonly Row[] = [
  [
    'labels|label_file|annotations|deploy.labels|volumes.volume.labels',
    'tools that read labels from Docker, such as Watchtower, do not see this app',
  ],
  ['logging', "the output goes to the node's journal; read it with `robonet app logs`"],
  [
    'deploy.placement|platform|build.platforms',
    'the app runs on a node that its images support; choose one with `on` or `needs` under x-robonet',
  ],
  [
    'deploy.(?:update_config|rollback_config|mode)',
    'a changed container is stopped before its replacement starts; stages need `deploy.mode: global` in every service, or `replicas` under x-robonet',
  ],
  ['networks.[^.]+.(?:priority|gw_priority)', 'a container has one interface for all its networks'],
  ['driver_opts.com.docker.network.(?:bridge.name|driver.mtu)', "the node names the network's bridge and sets its MTU"],
  ['external_links', 'containers find other apps by name on a network that they share'],
  ['develop', 'roboNet builds and deploys after a watched change, and runs no command in a container'],
  ['healthcheck.start_interval', 'a starting container is checked at short intervals anyway'],
  ['dns_opt', "the container's resolver has its default options"],
  ['volumes.bind.propagation', 'a folder of the project is copied, so nothing is mounted in it'],
  [
    'blkio_config|cgroup_parent|cpu_rt_period|cpu_rt_runtime|oom_score_adj|storage_opt',
    'the node protects its own memory and disk; limit the container with `mem_limit` and `cpus`',
  ],
  [
    'build.(?:cache_from|cache_to|labels|tags|network|provenance|sbom|shm_size|ulimits)',
    "the image is built with the node's defaults and its own cache",
  ],
];

const REFUSED: readonly Row[] = [
  [
    'gpus|runtime|deploy.resources.reservations.devices',
    'the container would get the default runtime and no GPU; remove it, and list the device files under `devices`',
  ],
  ['pre_start|post_start|pre_stop', 'run the command in a service of its own, with depends_on'],
  ['provider|models|use_api_socket|credential_spec', 'it needs Docker; run that part as a service with an image'],
  ['ipam|enable_ipv4|networks.[^.]+.link_local_ips', 'remove it; `ipam.config` and `ipv4_address` set the addresses'],
  ['build.extra_hosts', 'build the image yourself, run `robonet image push IMAGE`, and name it under `image`'],
];

const matchOf = (keys: string, path: string): string | undefined => new RegExp(`^(?:${keys})(?=\\.|$)`).exec(path)?.[0];

export function reportUnused(draft: Draft, parent: Field): void {
  const reported = new Set<string>();
  for (const [path, field] of draft.unused(parent)) {
    if (matchOf(WITHOUT_EFFECT, path) !== undefined) continue;
    const row = [...HARMLESS, ...REFUSED].find(([keys]) => matchOf(keys, path) !== undefined);
    const key = (row && matchOf(row[0], path)) ?? path;
    if (reported.has(key)) continue;
    reported.add(key);
    const { at } = child(parent, ...key.split('.')) ?? field;
    const advice = row?.[1] ?? 'remove it if the app works without it';
    const isHarmless = row !== undefined && HARMLESS.includes(row);
    if (isHarmless) draft.findings.warn('ignoredKey', at, `${key} is not applied: ${advice}`);
    else draft.findings.warn('unsupportedKey', at, `${key} is not supported: ${advice}`);
  }
}
