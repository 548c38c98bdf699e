/** dnsmasq as a DHCP proxy with TFTP. It has no range of addresses, and no DNS. */
import { chmodSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { startRootUnit } from '#agent/platform/workloads/root-unit.ts';
import { replaceFile } from '#core/node/disk.ts';
import { BOOT_LOADERS } from '../public/netboot-files.ts';
import { macAddress } from '../public/pcs.ts';
import type { ReleaseCopy } from './release-copy.ts';

export const NETBOOT_PORT = 7469;

/**
 * The shell script that runs dnsmasq. A line on its standard input reloads the ignored addresses, and the end of the
 * input stops dnsmasq, even if the agent is killed.
 */
const SUPERVISE =
  'exec 3<&0; (while read -r _; do kill -HUP $$; done; kill $$) <&3 >/dev/null 2>&1 & exec dnsmasq "$@"';
/**
 * The installer kernel's arguments. `noresume` leaves a hibernated system alone, and `no_timer_check` skips a check
 * that fails in busy virtual machines.
 */
const KERNEL_ARGUMENTS = 'console=ttyS0,115200 console=tty0 quiet noresume no_timer_check panic=5';

export interface ProxyDhcp {
  /** Throws if dnsmasq has ended. */
  check(): void;
  ignore(macs: readonly string[]): void;
  stop(): Promise<void>;
}

interface ProxyOptions {
  /** The folder for dnsmasq's files. Other users must be able to reach it, because dnsmasq runs as `nobody`. */
  readonly folder: string;
  readonly device: string;
  readonly address: string;
  readonly copy: ReleaseCopy;
  readonly ignored: readonly string[];
}

const grubScript = (server: string): string => `set from=(http,${server})/$net_default_mac
if linux $from/vmlinuz ${KERNEL_ARGUMENTS} robonet_server=http://${server}/$net_default_mac; then
  if initrd $from/initrd.img; then boot; fi
fi
exit
`;

const ipxeScript = (server: string): string => `#!ipxe
set from http://${server}/\${netX/mac}
kernel \${from}/vmlinuz ${KERNEL_ARGUMENTS} robonet_server=\${from} && initrd \${from}/initrd.img && boot || exit
`;

/**
 * Returns dnsmasq's hosts file of ignored MAC addresses. Invalid addresses are dropped: nodes report their own, and
 * other text would become a dnsmasq option.
 */
const hostsText = (macs: readonly string[]): string =>
  macs.flatMap((mac) => (macAddress.safeParse(mac).success ? `${mac},set:ignored\n` : [])).join('');

export async function startProxyDhcp({ folder, device, address, copy, ignored }: ProxyOptions): Promise<ProxyDhcp> {
  const put = (name: string, contents: string | Uint8Array): void => {
    replaceFile(join(folder, name), Buffer.from(contents), 0o644);
    chmodSync(join(folder, name), 0o644);
  };
  mkdirSync(join(folder, 'tftp/grub'), { recursive: true });
  for (const name of ['', 'tftp', 'tftp/grub']) chmodSync(join(folder, name), 0o755);
  for (const name of BOOT_LOADERS) put(`tftp/${name}`, readFileSync(copy(name).path));
  put('tftp/grub/grub.cfg', grubScript(`${address}:${NETBOOT_PORT}`));
  put('tftp/boot.ipxe', ipxeScript(`${address}:${NETBOOT_PORT}`));
  let hosts = hostsText(ignored);
  put('ignored', hosts);

  const options = [
    ...['--keep-in-foreground', '--conf-file=/dev/null', '--pid-file=', '--port=0', '--leasefile-ro', '--user=nobody'],
    ...[`--interface=${device}`, `--dhcp-range=${address},proxy`, `--dhcp-hostsfile=${folder}/ignored`],
    ...['--enable-tftp', `--tftp-root=${folder}/tftp`, '--dhcp-userclass=set:ipxe,iPXE', '--pxe-prompt=roboNet,0'],
    // A proxy disregards the keyword `ignore` of a host.
    '--dhcp-ignore=tag:ignored',
    '--pxe-service=x86-64_EFI,roboNet,shimx64.efi',
    '--pxe-service=BC_EFI,roboNet,shimx64.efi',
    '--pxe-service=tag:!ipxe,x86PC,roboNet,undionly.kpxe',
    '--pxe-service=tag:ipxe,x86PC,roboNet,boot.ipxe',
  ];
  const { child, ended } = await startRootUnit(['/bin/sh', '-c', SUPERVISE, 'sh', ...options]);
  child.stdout.resume();
  let failure: Error | undefined;
  void ended.then((error = new Error('dnsmasq has exited')) => {
    failure = error;
  });
  return {
    check: () => {
      if (failure !== undefined) throw failure;
    },
    ignore: (macs) => {
      const wanted = hostsText(macs);
      if (wanted === hosts) return;
      put('ignored', wanted);
      hosts = wanted;
      child.stdin?.write('\n');
    },
    stop: async () => {
      child.stop();
      await ended;
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
