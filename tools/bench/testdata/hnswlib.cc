// The other side of vectors.go: hnswlib on one thread. Usage: hnswlib COUNT QUERIES DIM M EF_CONSTRUCTION.
//
// It reads the vectors and the queries as floats, builds an index and prints the CPU seconds. For each further line
// "K EF EVERY QUERIES" it searches among the labels that EVERY divides, and prints the seconds and K labels a query.
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <vector>

#include <hnswlib/hnswlib.h>

static double cpuSeconds() {
    timespec t;
    clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return t.tv_sec + t.tv_nsec / 1e9;
}

int main(int argc, char **argv) {
    if (argc != 6) return 2;
    size_t count = atol(argv[1]), queries = atol(argv[2]), dim = atol(argv[3]);
    std::vector<float> floats((count + queries) * dim);
    if (fread(floats.data(), sizeof(float), floats.size(), stdin) != floats.size()) return 1;

    hnswlib::L2Space space(dim);
    hnswlib::HierarchicalNSW<float> index(&space, count, atol(argv[4]), atol(argv[5]));
    double start = cpuSeconds();
    for (size_t i = 0; i < count; i++) index.addPoint(&floats[i * dim], i);
    printf("%.9f\n", cpuSeconds() - start);
    fflush(stdout);

    for (size_t k, ef, every; scanf("%zu %zu %zu %zu", &k, &ef, &every, &queries) == 4;) {
        // Debian's hnswlib has no filter functor. Its walk treats marked labels as later versions treat filtered ones.
        for (size_t i = 0; i < count; i++) {
            if (index.isMarkedDeleted(i)) index.unmarkDelete(i);
            if (i % every != 0) index.markDelete(i);
        }
        std::vector<size_t> labels(queries * k, count);
        index.setEf(ef);
        start = cpuSeconds();
        for (size_t q = 0; q < queries; q++) {
            auto hits = index.searchKnn(&floats[(count + q) * dim], k);
            for (size_t i = 0; !hits.empty(); hits.pop()) labels[q * k + i++] = hits.top().second;
        }
        printf("%.9f", cpuSeconds() - start);
        for (size_t label : labels) printf(" %zu", label);
        printf("\n");
        fflush(stdout);
    }
}
