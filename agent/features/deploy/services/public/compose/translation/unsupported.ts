/** Reports every key that the translation has not used. */
import { child, type Field } from '#agent/lib/compose/field.ts';
import type { Draft } from './draft.ts';

/**
 * The advice for each unsupported key. The first row whose pattern matches the start of a key's path applies. `error`
 * marks a key without which the app cannot work.
 */
const ADVICE: readonly (readonly [keys: string, advice: string, severity?: 'error'])[] = [
  [
    'labels|label_file|annotations|deploy.labels',
    'tools that read labels from Docker, such as Traefik and Watchtower, do not see this container; configure them in files',
  ],
  ['logging', "the output goes to the node's journal; read it with `robonet app logs`"],
  [
    'gpus|runtime|deploy.resources.reservations.devices',
    'the container gets the default runtime and no GPU; list the device files under `devices`',
  ],
  [
    'deploy.placement|platform',
    'the app runs on a node that its images support; choose one with `on` or `needs` under x-robonet',
  ],
  [
    'deploy.(?:update_config|rollback_config|mode|endpoint_mode)',
    'a changed container is stopped before its replacement starts; stages need `deploy.mode: global` in every service, or `replicas` under x-robonet',
  ],
  [
    'networks.[^.]+.(?:ipv[46]_address|link_local_ips)|ipam|enable_ipv[46]',
    "addresses are assigned automatically; refer to a container by its service's name",
  ],
  [
    'internal',
    'the containers can reach the LAN and the internet; use `network_mode: none` for one that needs no network',
  ],
  ['external_links', 'reach another app at NAME.local and its published port'],
  ['(?:secrets|configs).[ug]id', "the file belongs to root; give it a `mode` that lets the container's user read it"],
  ['develop', 'roboNet builds and deploys after a watched change, and runs no command in a container'],
  ['pre_start|post_start|pre_stop', 'run the command in a service of its own, with depends_on', 'error'],
  [
    'provider|models|use_api_socket|credential_spec',
    'it needs Docker; run that part as a service with an image',
    'error',
  ],
  ['volumes.volume.subpath', 'mount the whole volume, or use one volume for each folder', 'error'],
];

export function reportUnused(draft: Draft, parent: Field): void {
  const reported = new Set<string>();
  for (const [path, field] of draft.unused(parent)) {
    const matches = ADVICE.map(([keys]) => new RegExp(`^(?:${keys})(?=\\.|$)`).exec(path)?.[0]);
    const index = matches.findIndex((match) => match !== undefined);
    const [, advice = 'the app runs without it; remove it, or keep it for Docker', severity] = ADVICE[index] ?? [];
    const key = matches[index] ?? path;
    if (reported.has(key)) continue;
    reported.add(key);
    const { at } = child(parent, ...key.split('.')) ?? field;
    if (severity === 'error') draft.findings.error(at, `${key} is not supported: ${advice}`);
    else draft.findings.warn('ignoredKey', at, `${key} is not applied: ${advice}`);
  }
}
