/** Debian's `docker-registry` on a full host that has it among its programs. */
import type { Host } from '../lab/host/host.ts';
import { waitFor } from '../lab/wait-for.ts';

const CONFIG =
  'version: 0.1\nlog: {level: error}\nstorage: {filesystem: {rootdirectory: /srv/registry}}\nhttp: {addr: ":5000"}\n';

export const REGISTRY_CREDENTIALS = 'owner:hunter33';
const HTPASSWD = 'owner:$2y$04$robonetrobonetroboneteiumds0zNK0fPv2gvsHo4bzqSY7j0YEC\n';
const AUTH = 'auth: {htpasswd: {realm: lab, path: /etc/registry.users}}\n';

interface Registry {
  /** Host and port. It has no TLS. */
  readonly address: string;
  /** Uploads an archive of one image, under a name such as `library/nginx:1`. */
  push(archive: Uint8Array, name: string): Promise<void>;
}

export async function startRegistry(host: Host, { isPrivate = false } = {}): Promise<Registry> {
  const address = `${host.address}:5000`;
  await host.writeFile('/etc/registry.yml', CONFIG + (isPrivate ? AUTH : ''));
  await host.writeFile('/etc/registry.users', HTPASSWD);
  await host.check(['systemd-run', '--unit=registry', 'docker-registry', 'serve', '/etc/registry.yml']);
  await waitFor('the registry answers', { withinMs: 30_000 }, () =>
    host.check(['curl', '-fsS', '-u', REGISTRY_CREDENTIALS, `http://${address}/v2/`]),
  );
  const script = `image=$(podman load -q | sed 's/.*: //'); podman push -q --tls-verify=false --creds ${REGISTRY_CREDENTIALS} "$image" "$0"; podman rmi "$image"`;
  return {
    address,
    push: async (archive, name) => {
      await host.check(['sh', '-ec', script, `${address}/${name}`], { stdin: archive });
    },
  };
}
