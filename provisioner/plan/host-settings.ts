/** Changes to a host's own configuration that apps need. Each is made only with consent. Pure. */
import type { Facts } from '#provisioner/inspect/facts.ts';
import type { NodeClass } from '#mesh/node/state/views.ts';

interface HostSetting {
  readonly problem: string;
  /** What the script changes, as an imperative phrase for prompts and plans. */
  readonly change: string;
  /** The shell script that makes the change, run as root. Running it again changes nothing. */
  readonly script: string;
  readonly afterwards?: string;
}

export const HOST_SETTINGS: Readonly<Record<'memory-controller' | 'ufw', HostSetting>> = {
  ufw: {
    problem: 'ufw blocks the mesh, the names of apps and their DNS',
    change: 'allow ports 7411, 80, 443 and mDNS from the local networks, and DNS and the proxy from containers',
    script: `set -e; PATH=$PATH:/usr/sbin:/sbin
for network in $(ip -4 route show scope link proto kernel | awk '$3 !~ /^(podman|docker|br-)/ { print $1 }'); do
  ufw allow from "$network" to any port 80,443,7411 proto tcp comment roboNet
  ufw allow from "$network" to any port 5353,7411 proto udp comment roboNet
done
ufw allow in on podman+ to any port 53,80,443,10053 proto tcp comment roboNet
ufw allow in on podman+ to any port 53,10053 proto udp comment roboNet`,
  },
  'memory-controller': {
    problem: 'the memory controller is off, so containers have no memory limits',
    change: 'add cgroup_enable=memory to cmdline.txt',
    // The firmware reads only the first line, and the last word about a controller counts.
    script: `set -e; file=/boot/firmware/cmdline.txt; [ -f $file ] || file=/boot/cmdline.txt
sed -E '1{s/ +cgroup_(en|dis)able=memory([[:space:]]|$)/\\2/g;s/[[:space:]]*$/ cgroup_enable=memory/}' $file >$file.new
grep -q root= $file.new || { rm $file.new; echo "$file is not a kernel command line" >&2; exit 1; }
sync $file.new; mv $file.new $file; sync -f $file`,
    afterwards: 'reboot it to enable the memory controller',
  },
};

export type HostSettingName = keyof typeof HOST_SETTINGS;

export function missingSettings(facts: Facts, wantsPodman: boolean): readonly HostSettingName[] {
  const names: HostSettingName[] = [];
  if (facts.isBlockedByUfw === true) names.push('ufw');
  if (wantsPodman && facts.canEnableMemoryController === true) names.push('memory-controller');
  return names;
}

/**
 * Returns a script, run as root, that sets the node class in the agent's config.yaml. It keeps the other settings, and
 * running it again changes nothing.
 */
export const classScript = (nodeClass: NodeClass, folder = '/etc/robonet'): string => `set -e; umask 022
mkdir -p ${folder}; cd ${folder}; touch config.yaml
if grep -q '^ *{' config.yaml; then echo 'config.yaml is in braces; add the class to it by hand' >&2; exit 1; fi
cp -p config.yaml config.yaml.new
{ awk '!/^class *:/' config.yaml; echo 'class: ${nodeClass}'; } >config.yaml.new
sync config.yaml.new; mv config.yaml.new config.yaml`;
