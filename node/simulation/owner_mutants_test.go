package simulation_test

import "hedgehog/strategy/mutanttest"

var ownerMutants = mutanttest.Mutants{}
