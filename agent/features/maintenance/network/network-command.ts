/** `robonet node network`. */
import { runChange } from '#agent/features/cluster/changes/public/terminal.ts';
import { changeNetwork } from './changes.ts';
import { clientFor } from '#agent/cli/connection.ts';
import { readValue } from '#agent/lib/secrets/read-value.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import type { Invocation } from '#core/node/command-line/invocation.ts';
import type { VerbContext } from '#core/node/command-line/verb.ts';
import { printable } from '#core/terminal/table.ts';
import { addressText, UNMANAGED, wifiText } from './model/describe.ts';
import type { ChangeRequest } from './plan.ts';

export async function show(invocation: Invocation, { output, signal }: VerbContext): Promise<undefined> {
  const nodes = await clientFor(invocation).call('network.list', {}, { signal, timeoutMs: 0 });
  output.document('node-network', { nodes });
  const rows = nodes.flatMap(
    ({ node, network }) =>
      network?.interfaces.map((link) => {
        const wifi = link.isWireless ? wifiText(network) : '';
        return [node, link.name, addressText(link), link.gateway ?? '', network.dns.join(', '), wifi].map(printable);
      }) ?? [],
  );
  if (rows.length > 0) output.table(['NODE', 'INTERFACE', 'ADDRESS', 'GATEWAY', 'DNS', 'WI-FI'], rows);
  for (const { node, network, error } of nodes)
    if (network === null || network.manager === null) output.line(printable(`${node} ${error ?? UNMANAGED}.`));
  return undefined;
}

export function setAddress(invocation: Invocation, context: VerbContext): Promise<number> {
  const dns = invocation.texts('nameServer').flatMap((text) => text.split(/[\s,]+/));
  const change = {
    kind: 'address',
    address: invocation.argument(0)?.toLowerCase(),
    interface: invocation.text('interface'),
    gateway: invocation.text('gateway'),
    dns: dns.length === 0 ? undefined : dns,
  };
  return apply({ nodes: nodesOf(invocation), change }, invocation, context);
}

export async function addWifi(invocation: Invocation, context: VerbContext): Promise<number> {
  const nodes = nodesOf(invocation);
  const change = {
    kind: 'add-wifi',
    name: invocation.argument(0),
    security: invocation.text('security'),
    country: invocation.text('country'),
    isFallback: invocation.flag('fallback'),
  };
  const isOpen = change.security === 'open';
  const password = isOpen ? undefined : await readValue(invocation.text('file'), context.signal, 'Wi-Fi password');
  return apply({ nodes, change, password }, invocation, context);
}

export function removeWifi(invocation: Invocation, context: VerbContext): Promise<number> {
  const change = { kind: 'remove-wifi', name: invocation.argument(0) };
  return apply({ nodes: nodesOf(invocation), change }, invocation, context);
}

function nodesOf(invocation: Invocation): ChangeRequest['nodes'] {
  if (invocation.flag('all')) return 'all';
  if (invocation.texts('on').length > 0) return invocation.texts('on');
  throw new Fault(ERROR_CODE.invalidCommandLine, 'say which nodes to change', { next: 'Add --on NODE, or --all.' });
}

function apply(request: ChangeRequest, invocation: Invocation, context: VerbContext): Promise<number> {
  return runChange(changeNetwork, request, invocation, context, { asks: 'always', document: 'network-changed' });
}
