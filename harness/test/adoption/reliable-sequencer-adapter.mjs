import sequencer from './sequencer-adapter.mjs';

export default { ...sequencer, workloads: ['reliable-broadcast'] };
