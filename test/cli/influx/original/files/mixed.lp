kiln,zone=upper celsius=1 1
kiln,zone=upper celsius= 2
kiln,zone=upper celsius=oops 3
kiln,time=noon celsius=1 4
kiln,zone=lower celsius=2 5
