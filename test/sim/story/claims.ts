/** What a story can expect. Like a checker, a claim answers with what is so instead, and with nothing where it holds. */
import type { Reply } from '#mesh/node/state/step.ts';
import { ledgerEnd } from '../checkers/checker.ts';
import type { Machine, Run } from '../machine.ts';
import type { Stage } from './stage.ts';

type Instead = string | undefined;

/** By form. */
export const CLAIMS: Readonly<Record<string, (stage: Stage, ...blanks: string[]) => Instead>> = {
  'all is well': (stage) => stage.missing(),
  'NODE leads NODES': (stage, leader, names) => each(stage.machines(names), leaderOf, stage.machine(leader).name),
  'NODES can name no leader': (stage, names) => each(stage.machines(names), leaderOf, 'no leader'),
  'NODES follow one of them': (stage, names) => {
    const machines = stage.machines(names);
    const leader = machines.find(({ run }) => run?.view.self.leader === true);
    return leader === undefined ? 'none of them leads' : each(machines, leaderOf, leader.name);
  },
  'NODES have one history': (stage, names) => {
    const ends = stage.machines(names).map(ledgerEnd);
    return new Set(ends).size === 1 ? undefined : `their logs end at ${ends.join(', ')}`;
  },
  'NODES count N members, N voting': (stage, names, members, voters) =>
    each(
      stage.machines(names),
      ({ view }) => `${view.nodes.length}, ${view.mesh?.voters ?? 0} voting`,
      `${members}, ${voters} voting`,
    ),
  'NODE is WORD to NODES': (stage, name, word, names) => {
    const { text } = stage.machine(name).lineage;
    const seen = ({ view }: Run): string => {
      const node = view.nodes.find(({ aid }) => aid === text);
      if (node === undefined) return 'unknown';
      // Doubt (frozen, contested, convicted) comes before presence (up, suspect, down).
      return node.trust === null || node.trust.standing === 'clear' ? node.liveness : node.trust.standing;
    };
    return each(stage.machines(names), seen, word);
  },
  'NODE calls itself WORD': (stage, name, state) => each([stage.machine(name)], ({ view }) => view.state, state),
  'nobody has reported WORD': (stage, code) =>
    stage.world.machines.flatMap((machine) =>
      stage.eventsOf(machine).flatMap((event) => (event.code === code ? [`${machine.name} says: ${event.text}`] : [])),
    )[0],
  'NODE has reported WORD': (stage, name, code) => {
    const codes = new Set(stage.eventsOf(stage.machine(name)).map((event) => event.code));
    return codes.has(code) ? undefined : `it has reported ${[...codes].join(', ') || 'nothing'}`;
  },

  'it is accepted': ({ reply }) => (reply?.kind === 'done' ? undefined : replyWords(reply)),
  'it is refused with "TEXT"': ({ reply }, text) =>
    reply?.kind === 'refused' && reply.refusal.text.includes(text) ? undefined : replyWords(reply),
  'the request is WORD at NODES': (stage, phase, names) =>
    each(stage.machines(names), ({ swarm }) => swarm.request(stage.request)?.phase ?? 'unknown', phase),
  'nobody has taken a turn': (stage) => turns(stage, []),
  'turns were taken by NODES': (stage, names) => turns(stage, stage.machines(names)),
};

/** All of these machines are on, and show this. */
function each(machines: readonly Machine[], shown: (run: Run) => string, wanted: string): Instead {
  const others = machines.flatMap(({ name, run }) => {
    if (run === null) return [`${name} is off`];
    return shown(run) === wanted ? [] : [`${name} says ${shown(run)}`];
  });
  return others.length === 0 ? undefined : others.join('; ');
}

function leaderOf({ view }: Run): string {
  return view.mesh?.leader ?? 'no leader';
}

function replyWords(reply: Reply | undefined): string {
  if (reply === undefined) return 'there is no answer';
  return reply.kind === 'refused' ? `it is refused with "${reply.refusal.text}"` : 'it is accepted';
}

/** These machines have carried out a command, in this order, and no others. */
function turns({ turns: taken }: Stage, wanted: readonly Machine[]): Instead {
  const names = (machines: readonly Machine[]): string => machines.map(({ name }) => name).join(', ') || 'nobody';
  return names(taken) === names(wanted) ? undefined : `turns were taken by ${names(taken)}`;
}
