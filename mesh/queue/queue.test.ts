import { expect, test } from 'vitest';
import { JobQueue } from './queue.ts';

const job = (id, owner = 'ann', priority: 'urgent' | 'normal' = 'normal') => ({ id, owner, priority, bytes: 10 });
const idsOf = (queue) => [...queue.waiting()].map((ticket) => ticket.job.id);

test('a new owner and an urgent job pass a long backlog, and a requeued job keeps its place', () => {
  const queue = new JobQueue();
  const tickets = Array.from({ length: 5_000 }, (_, index) => queue.add(job(`a${index}`)));
  for (const ticket of tickets.slice(0, 1_000)) queue.start(ticket, 'worker');
  queue.add(job('b0', 'bob'));
  queue.add(job('urgent', 'ann', 'urgent'));
  queue.requeue(tickets[7]!);
  queue.finish(tickets[1_001]!);
  expect(idsOf(queue).slice(0, 5)).toEqual(['urgent', 'a7', 'a1000', 'b0', 'a1002']);
  expect(tickets[7]).toMatchObject({ attempt: 2, phase: 'waiting', node: null });
  expect([queue.waitingCount, queue.waitingBytes, queue.countOf('ann', 'running')]).toEqual([4_002, 40_020, 999]);
  expect(idsOf(queue)).toHaveLength(4_002);
});
