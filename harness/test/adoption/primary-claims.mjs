// primary-adapter.mjs with a claim that no adapter gets by default.
import adapter from './primary-adapter.mjs';

const claim = { property: 'answers', strength: 'guaranteed', statement: 'as with one server', source: 'own' };

export default { ...adapter, claims: [claim] };
