import { advise, inTerminal, listing } from '#core/errors/advice.ts';
import { ERROR_CODE } from '#core/errors/error-code.ts';
import { EXIT } from '#core/errors/exit-codes.ts';
import { defineErrors, Fault } from '#core/errors/fault.ts';

export const errors = defineErrors({
  poolNotFound: {
    code: 'RN-POOL-001',
    title: 'the pool, job or worker does not exist',
    why: 'The name is misspelled, or the result was deleted by the retention limits.',
    effect: 'Nothing was changed.',
    changedNothing: true,
    ...advise`Run ${listing('pool status')}.`,
    retry: 'never',
    exit: EXIT.badInput,
  },
  poolRequestRefused: {
    code: ERROR_CODE.poolRequestRefused,
    title: 'the request was refused',
    why: 'A job, a command or a file is invalid or exceeds a limit.',
    effect: 'It was not started.',
    ...inTerminal('Correct it and try again; `--help` states the limits.'),
    retry: 'never',
    exit: EXIT.badInput,
  },
  noPoolCoordinator: {
    code: ERROR_CODE.noPoolCoordinator,
    title: 'the pools have no coordinator',
    why: 'Pools need a majority of the voters, and a member that may start work.',
    effect: 'Accepted jobs are kept. This request may or may not have applied.',
    ...advise`Check ${listing('status')}, then repeat it. Submitting a job id again is safe.`,
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  poolsFull: {
    code: ERROR_CODE.poolsFull,
    title: 'the pools are full',
    why: 'Unfinished jobs are kept in the replicated store, whose size is limited.',
    effect: 'Earlier jobs are kept.',
    ...inTerminal('Start more workers, cancel jobs, or use `robonet pool submit --wait`, which waits for room.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
  noNodeForWorkers: {
    code: 'RN-POOL-005',
    title: 'no node can run the workers',
    why: 'Each selected node is offline, lacks the program or what is needed, or does not run tasks.',
    effect: 'Nothing was started.',
    changedNothing: true,
    ...advise`${inTerminal('Install the program, change --on or --needs, or see `robonet status`.')} Give each argument as a separate word.`,
    retry: 'later',
    exit: EXIT.unavailable,
  },
  poolWaitFailed: {
    code: ERROR_CODE.poolWaitFailed,
    title: 'the wait failed',
    why: 'No slot became free or too few parties arrived in time, or this node lost its lease.',
    effect: 'A command that held a slot was killed.',
    ...inTerminal('Check `robonet status` and `robonet semaphore list`, then try again.'),
    retry: 'later',
    exit: EXIT.tryAgain,
  },
});

export function reusedIdFault(pool: string, id: string, effect = 'The job with this id was not submitted.'): Fault {
  return new Fault(errors.poolRequestRefused, `pool ${pool} already has a job ${id} with other input`, {
    effect,
    next: 'Use a new id, such as one with the date.',
  });
}
