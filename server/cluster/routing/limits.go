package routing

// straysMax is how many scripts, functions and commands [strays] tells apart. An application may generate its scripts.
const straysMax = 64
