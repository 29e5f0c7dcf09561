export { map as default } from './exact-repair.mjs';
