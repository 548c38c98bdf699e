/** Selects nodes by name or by capability. */
import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { Fault } from '#core/errors/fault.ts';
import { nearest, didYouMean } from '#core/terminal/suggest.ts';
import { type Choice, choose, missesOf } from '#mesh/routing/choose.ts';
import type { NodeFacts } from '#mesh/routing/node-facts.ts';
import { parseTerms, RESOURCES, type Term } from '#mesh/routing/terms.ts';
import type { NodeView, StatusView } from '#mesh/node/state/views.ts';

/**
 * The skill that marks a node as in maintenance. The node gives up its workloads as in a drain, but keeps its vote and
 * its stored files.
 */
export const MAINTENANCE_SKILL = 'in-maintenance';

/** All members, or just this node if it has no mesh. */
export function membersOf({ nodes, self }: Pick<StatusView, 'nodes' | 'self'>): readonly NodeView[] {
  return nodes.length === 0 ? [self] : nodes;
}

/** The start of the skill with which a node announces a name that it had before. */
export const FORMER_NAME_SKILL = 'formerly=';

export function wasCalled({ capabilities }: Pick<NodeView, 'capabilities'>, name: string): boolean {
  return capabilities?.skills.includes(FORMER_NAME_SKILL + name.toLowerCase()) === true;
}

/**
 * Returns the member of this name, fingerprint or identity. A name that no member has now still means the one member
 * that had it, so that apps and workflows follow a renaming.
 */
export function memberNamed(members: readonly NodeView[], typed: string): NodeView | undefined {
  const wanted = typed.toLowerCase();
  const found = members.find(({ aid, name, fingerprint }) =>
    [aid, name.toLowerCase(), fingerprint.toLowerCase()].includes(wanted),
  );
  if (found !== undefined) return found;
  const [renamed, rival] = members.filter((member) => wasCalled(member, typed));
  return rival === undefined ? renamed : undefined;
}

/** Returns `memberNamed`, or throws with a suggestion. */
export function findMember(members: readonly NodeView[], typed: string): NodeView {
  const found = memberNamed(members, typed);
  if (found !== undefined) return found;
  const hint = didYouMean(
    typed,
    members.map(({ name }) => name),
  );
  throw new Fault(ERROR_CODE.unknownNode, `no node is called '${typed}'${hint}`);
}

const asIfWell = (node: NodeView): NodeFacts => ({ ...factsOf(node), online: true, trusted: true, troubles: [] });

/** Whether a node meets the `--needs` expression, ignoring whether it is currently online, trusted or healthy. */
export function meetsNeeds(node: NodeView, needs: string): boolean {
  const terms = parseTerms(needs);
  return terms.kind === 'value' && missesOf(asIfWell(node), terms.value).length === 0;
}

/** The named members, or all, that meet `needs`. They may be offline. */
export function select(
  status: Pick<StatusView, 'nodes' | 'self'>,
  { needs, on }: { readonly needs: string; readonly on: readonly string[] },
): readonly NodeView[] {
  const members = membersOf(status);
  const named = on.length === 0 ? members : [...new Set(on.map((name) => findMember(members, name)))];
  const terms = termsOf(needs, members.map(factsOf));
  const chosen = named.filter((node) => missesOf(asIfWell(node), terms).length === 0);
  if (chosen.length === 0)
    throw nobodyFits(choose(named.map(asIfWell), { needs: terms, preferences: [], seed: '' }), named.length);
  return chosen;
}

/** A node as the routing engine sees it. */
export function factsOf({ aid, name, self, liveness, trust, access, capabilities, conditions }: NodeView): NodeFacts {
  return {
    aid,
    name,
    self,
    online: self || liveness === 'up',
    arch: capabilities?.arch ?? 'unknown',
    cores: capabilities?.cpu.cores ?? 0,
    memoryBytes: capabilities?.memoryBytes ?? 0,
    diskFreeBytes: capabilities?.storage.freeBytes ?? 0,
    gpu: (capabilities?.gpu ?? null) !== null,
    skills: capabilities?.skills ?? [],
    trust: self ? 1 : (trust?.score ?? 0),
    trusted: self || trust?.may.includes('receive-workloads') === true || access?.rights.own === true,
    remedy: access?.remedy ?? null,
    troubles: [
      ...(capabilities?.drain === undefined ? [] : [{ kind: 'out of service', critical: true }]),
      ...(capabilities?.skills.includes(MAINTENANCE_SKILL) === true ? [{ kind: 'being updated', critical: true }] : []),
      ...conditions.flatMap(({ kind, severity, until }) =>
        until !== null || severity === 'notice' ? [] : [{ kind, critical: severity === 'critical' }],
      ),
    ],
    busyPercent: null,
  };
}

/** Parses `--needs`, and refuses a skill or label that no node has. */
export function termsOf(text: string, nodes: readonly NodeFacts[]): readonly Term[] {
  const terms = parseTerms(text);
  if (terms.kind === 'problem') throw new Fault(ERROR_CODE.invalidTask, terms.problem);
  const known = new Set(nodes.flatMap(({ skills }) => skills));
  for (const term of terms.value) {
    if (RESOURCES.some((resource) => resource === term.what) || known.has(term.text)) continue;
    const near = nearest(term.text, [...known, ...RESOURCES]) ?? nearest(term.what, RESOURCES);
    throw new Fault(
      ERROR_CODE.noNodeMeetsRequirements,
      `no node has the skill or label '${term.text}'${near === undefined ? '' : ` (did you mean ${near}?)`}`,
      {
        next:
          term.what === 'skill'
            ? advise`${inTerminal('Register it with `robonet config set skills.NAME PROGRAM --node NODE`.')} For a skill of a plugin, check ${listing('plugin list')}.`
            : inTerminal('Check the spelling, or label a node with `robonet node label NODE KEY=VALUE`.'),
      },
    );
  }
  return terms.value;
}

const TOLD_MAX = 8;

/** A fault that explains why no node fits. */
export function nobodyFits({ misses }: Choice, count: number): Fault {
  const told = misses.slice(0, TOLD_MAX).map(({ node, misses: all }) => `${node.name}: ${all.join(', ')}`);
  const more = count > told.length ? `; ${String(count - told.length)} more nodes also do not match` : '';
  const folder = /\bfolder=([a-z0-9-]+)/.exec(told.join(' '))?.[1];
  return new Fault(
    ERROR_CODE.noNodeMeetsRequirements,
    `no node meets all requirements. ${told.join('; ')}${more}`,
    folder === undefined
      ? {}
      : {
          next: `On the intended node, add \`folders: { ${folder}: /ABSOLUTE/PATH }\` to /etc/robonet/config.yaml and restart its agent.`,
        },
  );
}
