/** The systemd unit of a provisioning node, shared by the Debian package and `robonet colonize on`. */

export const APPLIANCE_UNIT_NAME = 'robonet-colonize.service';
export const APPLIANCE_OPTIONS_PATH = '/etc/default/robonet-colonize';
/** The paths of the unit and the `provision` executable that the Debian package installs. */
export const PACKAGED_APPLIANCE = {
  unit: `/usr/lib/systemd/system/${APPLIANCE_UNIT_NAME}`,
  executable: '/usr/bin/provision',
} as const;

/** Returns the text of the systemd unit that runs `executable --watch`. */
export function applianceUnit(executable: string): string {
  return `# Managed by \`robonet colonize on\`, \`robonet colonize off\`.
[Unit]
Description=roboNet automatic provisioning of new machines
Documentation=man:provision(8)
Wants=network-online.target
After=network-online.target robonet.service

[Service]
# Options for it, as in: OPTIONS=--policy known-vendor --user admin --accept-new
EnvironmentFile=-${APPLIANCE_OPTIONS_PATH}
Environment=HOME=/root
ExecStart=${executable} --watch $OPTIONS
# There while this runs: by it the agent knows that its node has the role.
RuntimeDirectory=robonet-colonize
SuccessExitStatus=130
Restart=always
RestartSec=30
RestartPreventExitStatus=64 65
TimeoutStopSec=90
KillMode=mixed
NoNewPrivileges=yes
PrivateTmp=yes
ProtectSystem=full
ProtectKernelTunables=yes
ProtectKernelModules=yes
ProtectControlGroups=yes
UMask=0077

[Install]
WantedBy=multi-user.target
`;
}
