/** What the simulator and the browser's test share. */

/** In a run's history, it precedes the JSON of a recording. */
export const RECORDING = 'recording: ';

export const keyOf = (method, input) => `${method} ${JSON.stringify(input)}`;

/** Enough to show a page, but not to press its buttons. */
export const adminSession = (call) => ({
  client: { call },
  operator: { name: 'phone', role: 'admin' },
  roleFor: () => 'admin',
  status: () => call('status', {}),
  whileReachable: (work) => work,
});
