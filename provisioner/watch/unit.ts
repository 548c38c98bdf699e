/** The appliance's systemd unit, shared by the Debian package and `robonet colonize on`. */

export const APPLIANCE_UNIT_NAME = 'robonet-colonize.service';
export const APPLIANCE_OPTIONS_PATH = '/etc/default/robonet-colonize';
/** Where the package has its unit, and its program. */
export const PACKAGED_APPLIANCE = {
  unit: `/usr/lib/systemd/system/${APPLIANCE_UNIT_NAME}`,
  executable: '/usr/bin/provision',
} as const;

/** The unit that lets this `provision` watch. */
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
