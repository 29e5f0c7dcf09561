import os, sys
from functools import lru_cache
from importlib.machinery import PathFinder
from importlib.util import module_from_spec, spec_from_file_location

HERE = os.path.dirname(__file__)
with open(os.path.join(HERE, 'trees.txt'), 'rb') as file:
    WORKING, OLD, *TRACKED = os.fsdecode(file.read()).split('\0')
SITES = [path for path in sys.path if path.endswith('-packages')]
NOT_SOURCES = tuple(os.path.realpath(path) + '/' for path in SITES + [OLD, HERE, os.path.dirname(os.__file__)])

@lru_cache(None)
def moved(path):
    real = os.path.realpath(path) + '/'
    if not real.startswith(WORKING) or real.startswith(NOT_SOURCES):
        return path
    name = real[len(WORKING):-1]
    return OLD + name if name.split('/')[0] in TRACKED or os.path.exists(OLD + name) else path

class OldRevision:
    @staticmethod
    def find_spec(name, path=None, target=None):
        for finder in sys.meta_path[sys.meta_path.index(OldRevision) + 1:]:
            spec = finder is PathFinder and finder.find_spec(name, [moved(each) for each in path or sys.path])
            spec = spec or hasattr(finder, 'find_spec') and finder.find_spec(name, path, target)
            if not spec:
                continue
            if not spec.has_location or moved(spec.origin) == spec.origin:
                return spec
            if not os.path.exists(moved(spec.origin)):
                raise ModuleNotFoundError('only the working tree has ' + spec.origin, name=name)
            return spec_from_file_location(name, moved(spec.origin))

sys.meta_path.insert(0, OldRevision)
with open(os.path.join(HERE, 'sites.txt'), 'a') as file:
    file.write(''.join(os.path.realpath(path) + '\n' for path in SITES))
hidden = PathFinder.find_spec('sitecustomize', [path for path in sys.path if path != HERE])
if hidden:
    hidden.loader.exec_module(module_from_spec(hidden))
