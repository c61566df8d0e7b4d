/* A program without the seal, such as the service's own, gets a harmless function in place of the one that counts. */
EXTERN(_fini)
PROVIDE(__sanitizer_cov_trace_pc = _fini);
