// For `node --import`: the built program then stubs its charts out.
import { registerHooks } from 'node:module';

const stub = import.meta.resolve('../../reports/empty-vega.mjs');

registerHooks({ resolve: (specifier, context, next) => next(specifier === './vega.js' ? stub : specifier, context) });
