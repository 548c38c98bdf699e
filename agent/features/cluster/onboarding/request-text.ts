import { access, change, loss, onDelete, onPut, type WriteRule } from '#agent/platform/contract/request-text.ts';
import { assignment, ROLE_KEY } from './colonize/assignment.ts';
import { recipientLines } from './colonize/sudo-password.ts';
import { CONFIRMED_PCS, installationSteps, netbootSteps, pcConfirmation } from './public/pcs.ts';

export const rules: readonly WriteRule[] = [
  onPut(ROLE_KEY, assignment, (_name, { node, origin, options, confirms, netboot }, { nameOf }) => [
    access(
      `let ${nameOf(node)} or a voter add machines to the mesh, with agents from ${nameOf(origin)}: provision --watch ${options.join(' ')}`,
    ),
    ...(confirms === true
      ? [access("give those machines the private values and certificates of all apps, and the backups' credentials")]
      : []),
    ...recipientLines(options).map((line) => access(line)),
    ...(netboot ? netbootSteps(netboot).map(access) : []),
  ]),
  onPut(CONFIRMED_PCS, pcConfirmation, (mac, confirmation, { nameOf }) => {
    const [erase, admit] = installationSteps(mac, confirmation);
    const day = new Date(confirmation.at).toISOString().slice(0, 10);
    return [
      loss(erase),
      access(`let ${confirmation.holders.map(nameOf).join(' or ')}, within a day of ${day}, ${admit}`),
    ];
  }),
  onDelete(CONFIRMED_PCS, (mac) => [change(`withdraw the confirmation of the PC ${mac}`)]),
  onDelete(ROLE_KEY, () => [change('stop adding new machines to the mesh')]),
];
