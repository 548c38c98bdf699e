import {
  access,
  change,
  inOrderTo,
  loss,
  onDelete,
  onPut,
  type WriteRule,
} from '#agent/platform/contract/request-text.ts';
import {
  assignment,
  CARDS_KEY,
  cardsRecord,
  CONFIRMED_HOSTS,
  hostKeyFingerprint,
  REPLACE_KEY,
  ROLE_KEY,
} from './public/assignment.ts';
import { recipientLines } from './colonize/options.ts';
import { CONFIRMED_PCS, installationSteps, netbootSteps, pcConfirmation } from './public/pcs.ts';

const SECRETS = "the private values and certificates of all apps, and the backups' credentials";

export const rules: readonly WriteRule[] = [
  onPut(
    ROLE_KEY,
    assignment,
    (_name, { node, origin, options, publicKey, confirms, confirmsProven, netboot }, { nameOf, current }) =>
      inOrderTo('let the mesh add new machines by itself', [
        access(
          `let ${nameOf(node)} or a voter add machines to the mesh, with agents from ${nameOf(origin)}: provision --watch ${options.join(' ')}`,
        ),
        ...(confirms === true ? [access(`give those machines ${SECRETS}`)] : []),
        ...(confirmsProven === true ? [access(`give each machine that proves to be yours ${SECRETS}`)] : []),
        ...((assignment.safeParse(current(ROLE_KEY)).data?.publicKey ?? publicKey) === publicKey
          ? []
          : [change(REPLACE_KEY)]),
        ...recipientLines(options).map((line) => access(line)),
        ...(netboot ? netbootSteps(netboot).map(access) : []),
      ]),
  ),
  onPut(CARDS_KEY, cardsRecord, (_name, { confirmed }, { nameOf, current }) => {
    const before = cardsRecord.safeParse(current(CARDS_KEY)).data?.confirmed ?? [];
    const added = confirmed.filter((node) => !before.includes(node)).map(nameOf);
    const dropped = before.filter((node) => !confirmed.includes(node)).map(nameOf);
    return [
      ...(added.length === 0 ? [] : [access(`keep giving ${added.join(', ')} ${SECRETS}`)]),
      ...(dropped.length === 0 ? [] : [change(`end the confirmation of ${dropped.join(', ')}`)]),
    ];
  }),
  onPut(CONFIRMED_HOSTS, hostKeyFingerprint, (_name, hostKey) =>
    inOrderTo('add a machine to the mesh, and trust it with all passwords', [
      access(
        `add the machine with the SSH host key ${hostKey}, and give it the sudo password of new machines, ${SECRETS}`,
      ),
    ]),
  ),
  onDelete(
    CONFIRMED_HOSTS,
    () => [change('withdraw the confirmations of machines that have not joined')],
    'delete-prefix',
  ),
  onPut(CONFIRMED_PCS, pcConfirmation, (mac, confirmation, { nameOf }) => {
    const [erase, admit] = installationSteps(mac, confirmation);
    const day = new Date(confirmation.at).toISOString().slice(0, 10);
    return inOrderTo(`erase the PC ${mac} and add it to the mesh`, [
      loss(erase),
      access(`let ${confirmation.holders.map(nameOf).join(' or ')}, within a day of ${day}, ${admit}`),
    ]);
  }),
  onDelete(CONFIRMED_PCS, (mac) => [change(`withdraw the confirmation of the PC ${mac}`)]),
  onDelete(ROLE_KEY, () => [change('stop adding new machines to the mesh')]),
];
