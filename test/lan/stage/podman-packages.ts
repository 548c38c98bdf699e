/** An apt repository with what a blank host needs to install Podman or NetworkManager. Like the lab's trees, it must first be made outside the lab. */
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { PODMAN_PACKAGES } from '#core/node/install-podman.ts';
import { baseTree, cachedFolder } from '../lab/base-tree.ts';
import { runChecked } from '../lab/command.ts';
import type { Alteration } from '../lab/host/root.ts';

const DOWNLOAD = `tree=$1; shift
apt="apt-get -q -o Dir=$tree -o Dir::State::status=$tree/var/lib/dpkg/status -o Dir::State::lists=$PWD/lists -o Dir::Cache=$PWD/cache -o Dir::Cache::archives=$PWD -o Debug::NoLocking=1 -o APT::Sandbox::User=root"
$apt update
$apt -y install --download-only --no-install-recommends "$@"
rm -rf lists cache partial
for file in *.deb; do
  name=$(echo "$file" | tr % _); [ "$name" = "$file" ] || mv "$file" "$name"
  dpkg-deb --field "$name"
  printf 'Filename: ./%s\\nSize: %s\\nSHA256: %s\\n\\n' "$name" "$(stat -c %s "$name")" "$(sha256sum <"$name" | cut -d' ' -f1)"
done >Packages`;

export const podmanPackages = (): Promise<Alteration> => repositoryWith(PODMAN_PACKAGES);
export const networkManagerPackages = (): Promise<Alteration> => repositoryWith(['network-manager']);
export const dnsmasqPackages = (): Promise<Alteration> => repositoryWith(['dnsmasq-base']);

/** Makes it the host's only source of packages. */
async function repositoryWith(packages: readonly string[]): Promise<Alteration> {
  const tree = await baseTree();
  const folder = await cachedFolder('packages', [tree, packages], async (target) => {
    for (const name of ['lists/partial', 'cache', 'partial']) await mkdir(join(target, name), { recursive: true });
    await runChecked(['sh', '-ec', DOWNLOAD, 'sh', tree, ...packages], { cwd: target, timeoutMs: 900_000 });
  });
  const script = 'cp -r "$0" srv/packages; echo "deb [trusted=yes] file:/srv/packages ./" >etc/apt/sources.list';
  return async (root) => {
    await runChecked(['sh', '-ec', script, folder], { cwd: root });
  };
}
