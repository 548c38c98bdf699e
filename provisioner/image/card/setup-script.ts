/**
 * The script that installs the agent on Raspberry Pi OS. cloud-init's `runcmd` would be too late: it waits for multi-user.target, which
 * the first-user dialog can block for ever, and it runs only once. `bootcmd` runs early at every boot, and starts this as a service.
 */
import { HOST_SETTINGS } from '#provisioner/plan/host-settings.ts';
import { executablePath } from '#provisioner/target/paths.ts';

export const SETUP_NAME = 'robonet-setup.sh';
export const AGENT_NAME = 'robonet.gz';

const SCRIPT = `/boot/firmware/${SETUP_NAME}`;
const AGENT = `/boot/firmware/${AGENT_NAME}`;

export const BOOT_COMMAND = `if [ -f ${SCRIPT} ]; then sh ${SCRIPT} schedule; fi`;

export interface SetupOptions {
  /** The Wi-Fi country code, as two capital letters. The radio stays blocked until a country is set. */
  readonly wifiCountry: string | undefined;
  readonly enableSsh: boolean;
  /**
   * Whether the script enables the memory controller, for an SD card whose cmdline.txt was not edited beforehand. It
   * takes effect at the next boot.
   */
  readonly enableMemoryController?: boolean;
}

export const ENABLE_SSH = "systemctl enable --now --no-block ssh || echo 'warning: SSH was not enabled'";

const ENABLE_MEMORY_CONTROLLER = `(${HOST_SETTINGS['memory-controller'].script}) || echo 'warning: apps get no memory limits'`;

export function setupScript({ wifiCountry, enableSsh, enableMemoryController = false }: SetupOptions): string {
  const optional = [
    ...(wifiCountry === undefined
      ? []
      : [
          `timeout 120 raspi-config nonint do_wifi_country ${wifiCountry} || echo 'warning: Wi-Fi may still be blocked'`,
          // raspi-config rewrites cmdline.txt without flushing it.
          `sync -f ${SCRIPT}`,
        ]),
    ...(enableSsh ? [ENABLE_SSH] : []),
    ...(enableMemoryController ? [ENABLE_MEMORY_CONTROLLER] : []),
  ];
  return `#!/bin/sh
# Installs the roboNet agent, then removes itself. Log: journalctl -u robonet-setup
set -e
if [ "$1" = schedule ]; then
  cat > /run/systemd/system/robonet-setup.service <<UNIT
[Unit]
Description=Install the roboNet agent
After=cloud-init.service cloud-init-network.service NetworkManager.service
StartLimitIntervalSec=0

[Service]
ExecStart=/bin/sh ${SCRIPT}
Restart=on-failure
RestartSec=15
UNIT
  exec systemctl start --no-block robonet-setup.service
fi
${optional.join('\n')}
if [ -f ${AGENT} ]; then
  gzip -dc ${AGENT} > ${executablePath}.new
  chmod 755 ${executablePath}.new
  mv ${executablePath}.new ${executablePath}
  sync -f ${executablePath}
  rm ${AGENT}
fi
${executablePath} seed apply --only-mesh
# An agent from an interrupted attempt started before the seed was applied.
systemctl try-restart robonet.service 2>/dev/null || true
${executablePath} agent install
sync -f /etc
# A seed with a mistake is read again at the next boot.
if [ -f /var/lib/robonet/seed-followed ]; then rm ${SCRIPT}; fi
`;
}
