package io.cairn.fsm.jit;

/**
 * Checks that enough stack space is left before an operation in which a {@link StackOverflowError} could leave shared state partially modified.
 *
 * <p>Java cannot report the remaining stack space. The probe therefore calls a method with a frame of about 3 KiB, which it gets by keeping many
 * local variables live across a rarely executed call. A few large frames are much cheaper than many small ones, each of which touches its own cache
 * lines.
 */
public final class StackProbe {
    private static final int LARGE_FRAME_INTERVAL = 64;
    private static final long[] ZEROS = new long[360];

    private StackProbe() {
    }

    /**
     * Verifies that the current thread's stack has room for {@code frames} frames of about 3 KiB each.
     *
     * @param call a counter that changes between calls, so that the JIT compiler sees the rare branch taken and keeps the frame large.
     * @throws StackOverflowError if the frames do not fit.
     */
    public static void require(final int frames, final long call) {
        recurse(frames, call);
    }

    private static long recurse(final int frames, final long call) {
        if (frames == 0) {
            return 0;
        }
        if (frames != 1 || call % LARGE_FRAME_INTERVAL != 0) {
            return recurse(frames - 1, call);
        }
        final long[] h = ZEROS;
        final long v0 = h[0], v1 = h[1], v2 = h[2], v3 = h[3], v4 = h[4], v5 = h[5], v6 = h[6], v7 = h[7];
        final long v8 = h[8], v9 = h[9], v10 = h[10], v11 = h[11], v12 = h[12], v13 = h[13], v14 = h[14], v15 = h[15];
        final long v16 = h[16], v17 = h[17], v18 = h[18], v19 = h[19], v20 = h[20], v21 = h[21], v22 = h[22], v23 = h[23];
        final long v24 = h[24], v25 = h[25], v26 = h[26], v27 = h[27], v28 = h[28], v29 = h[29], v30 = h[30], v31 = h[31];
        final long v32 = h[32], v33 = h[33], v34 = h[34], v35 = h[35], v36 = h[36], v37 = h[37], v38 = h[38], v39 = h[39];
        final long v40 = h[40], v41 = h[41], v42 = h[42], v43 = h[43], v44 = h[44], v45 = h[45], v46 = h[46], v47 = h[47];
        final long v48 = h[48], v49 = h[49], v50 = h[50], v51 = h[51], v52 = h[52], v53 = h[53], v54 = h[54], v55 = h[55];
        final long v56 = h[56], v57 = h[57], v58 = h[58], v59 = h[59], v60 = h[60], v61 = h[61], v62 = h[62], v63 = h[63];
        final long v64 = h[64], v65 = h[65], v66 = h[66], v67 = h[67], v68 = h[68], v69 = h[69], v70 = h[70], v71 = h[71];
        final long v72 = h[72], v73 = h[73], v74 = h[74], v75 = h[75], v76 = h[76], v77 = h[77], v78 = h[78], v79 = h[79];
        final long v80 = h[80], v81 = h[81], v82 = h[82], v83 = h[83], v84 = h[84], v85 = h[85], v86 = h[86], v87 = h[87];
        final long v88 = h[88], v89 = h[89], v90 = h[90], v91 = h[91], v92 = h[92], v93 = h[93], v94 = h[94], v95 = h[95];
        final long v96 = h[96], v97 = h[97], v98 = h[98], v99 = h[99], v100 = h[100], v101 = h[101], v102 = h[102], v103 = h[103];
        final long v104 = h[104], v105 = h[105], v106 = h[106], v107 = h[107], v108 = h[108], v109 = h[109], v110 = h[110], v111 = h[111];
        final long v112 = h[112], v113 = h[113], v114 = h[114], v115 = h[115], v116 = h[116], v117 = h[117], v118 = h[118], v119 = h[119];
        final long v120 = h[120], v121 = h[121], v122 = h[122], v123 = h[123], v124 = h[124], v125 = h[125], v126 = h[126], v127 = h[127];
        final long v128 = h[128], v129 = h[129], v130 = h[130], v131 = h[131], v132 = h[132], v133 = h[133], v134 = h[134], v135 = h[135];
        final long v136 = h[136], v137 = h[137], v138 = h[138], v139 = h[139], v140 = h[140], v141 = h[141], v142 = h[142], v143 = h[143];
        final long v144 = h[144], v145 = h[145], v146 = h[146], v147 = h[147], v148 = h[148], v149 = h[149], v150 = h[150], v151 = h[151];
        final long v152 = h[152], v153 = h[153], v154 = h[154], v155 = h[155], v156 = h[156], v157 = h[157], v158 = h[158], v159 = h[159];
        final long v160 = h[160], v161 = h[161], v162 = h[162], v163 = h[163], v164 = h[164], v165 = h[165], v166 = h[166], v167 = h[167];
        final long v168 = h[168], v169 = h[169], v170 = h[170], v171 = h[171], v172 = h[172], v173 = h[173], v174 = h[174], v175 = h[175];
        final long v176 = h[176], v177 = h[177], v178 = h[178], v179 = h[179], v180 = h[180], v181 = h[181], v182 = h[182], v183 = h[183];
        final long v184 = h[184], v185 = h[185], v186 = h[186], v187 = h[187], v188 = h[188], v189 = h[189], v190 = h[190], v191 = h[191];
        final long v192 = h[192], v193 = h[193], v194 = h[194], v195 = h[195], v196 = h[196], v197 = h[197], v198 = h[198], v199 = h[199];
        final long v200 = h[200], v201 = h[201], v202 = h[202], v203 = h[203], v204 = h[204], v205 = h[205], v206 = h[206], v207 = h[207];
        final long v208 = h[208], v209 = h[209], v210 = h[210], v211 = h[211], v212 = h[212], v213 = h[213], v214 = h[214], v215 = h[215];
        final long v216 = h[216], v217 = h[217], v218 = h[218], v219 = h[219], v220 = h[220], v221 = h[221], v222 = h[222], v223 = h[223];
        final long v224 = h[224], v225 = h[225], v226 = h[226], v227 = h[227], v228 = h[228], v229 = h[229], v230 = h[230], v231 = h[231];
        final long v232 = h[232], v233 = h[233], v234 = h[234], v235 = h[235], v236 = h[236], v237 = h[237], v238 = h[238], v239 = h[239];
        final long v240 = h[240], v241 = h[241], v242 = h[242], v243 = h[243], v244 = h[244], v245 = h[245], v246 = h[246], v247 = h[247];
        final long v248 = h[248], v249 = h[249], v250 = h[250], v251 = h[251], v252 = h[252], v253 = h[253], v254 = h[254], v255 = h[255];
        final long v256 = h[256], v257 = h[257], v258 = h[258], v259 = h[259], v260 = h[260], v261 = h[261], v262 = h[262], v263 = h[263];
        final long v264 = h[264], v265 = h[265], v266 = h[266], v267 = h[267], v268 = h[268], v269 = h[269], v270 = h[270], v271 = h[271];
        final long v272 = h[272], v273 = h[273], v274 = h[274], v275 = h[275], v276 = h[276], v277 = h[277], v278 = h[278], v279 = h[279];
        final long v280 = h[280], v281 = h[281], v282 = h[282], v283 = h[283], v284 = h[284], v285 = h[285], v286 = h[286], v287 = h[287];
        final long v288 = h[288], v289 = h[289], v290 = h[290], v291 = h[291], v292 = h[292], v293 = h[293], v294 = h[294], v295 = h[295];
        final long v296 = h[296], v297 = h[297], v298 = h[298], v299 = h[299], v300 = h[300], v301 = h[301], v302 = h[302], v303 = h[303];
        final long v304 = h[304], v305 = h[305], v306 = h[306], v307 = h[307], v308 = h[308], v309 = h[309], v310 = h[310], v311 = h[311];
        final long v312 = h[312], v313 = h[313], v314 = h[314], v315 = h[315], v316 = h[316], v317 = h[317], v318 = h[318], v319 = h[319];
        final long v320 = h[320], v321 = h[321], v322 = h[322], v323 = h[323], v324 = h[324], v325 = h[325], v326 = h[326], v327 = h[327];
        final long v328 = h[328], v329 = h[329], v330 = h[330], v331 = h[331], v332 = h[332], v333 = h[333], v334 = h[334], v335 = h[335];
        final long v336 = h[336], v337 = h[337], v338 = h[338], v339 = h[339], v340 = h[340], v341 = h[341], v342 = h[342], v343 = h[343];
        final long v344 = h[344], v345 = h[345], v346 = h[346], v347 = h[347], v348 = h[348], v349 = h[349], v350 = h[350], v351 = h[351];
        final long v352 = h[352], v353 = h[353], v354 = h[354], v355 = h[355], v356 = h[356], v357 = h[357], v358 = h[358], v359 = h[359];
        return recurse(frames - 1, call) + (
            v0 ^ v1 ^ v2 ^ v3 ^ v4 ^ v5 ^ v6 ^ v7 ^ v8 ^ v9 ^ v10 ^ v11 ^ v12 ^ v13 ^ v14 ^ v15 ^ v16 ^ v17 ^
            v18 ^ v19 ^ v20 ^ v21 ^ v22 ^ v23 ^ v24 ^ v25 ^ v26 ^ v27 ^ v28 ^ v29 ^ v30 ^ v31 ^ v32 ^ v33 ^ v34 ^ v35 ^
            v36 ^ v37 ^ v38 ^ v39 ^ v40 ^ v41 ^ v42 ^ v43 ^ v44 ^ v45 ^ v46 ^ v47 ^ v48 ^ v49 ^ v50 ^ v51 ^ v52 ^ v53 ^
            v54 ^ v55 ^ v56 ^ v57 ^ v58 ^ v59 ^ v60 ^ v61 ^ v62 ^ v63 ^ v64 ^ v65 ^ v66 ^ v67 ^ v68 ^ v69 ^ v70 ^ v71 ^
            v72 ^ v73 ^ v74 ^ v75 ^ v76 ^ v77 ^ v78 ^ v79 ^ v80 ^ v81 ^ v82 ^ v83 ^ v84 ^ v85 ^ v86 ^ v87 ^ v88 ^ v89 ^
            v90 ^ v91 ^ v92 ^ v93 ^ v94 ^ v95 ^ v96 ^ v97 ^ v98 ^ v99 ^ v100 ^ v101 ^ v102 ^ v103 ^ v104 ^ v105 ^ v106 ^ v107 ^
            v108 ^ v109 ^ v110 ^ v111 ^ v112 ^ v113 ^ v114 ^ v115 ^ v116 ^ v117 ^ v118 ^ v119 ^ v120 ^ v121 ^ v122 ^ v123 ^ v124 ^ v125 ^
            v126 ^ v127 ^ v128 ^ v129 ^ v130 ^ v131 ^ v132 ^ v133 ^ v134 ^ v135 ^ v136 ^ v137 ^ v138 ^ v139 ^ v140 ^ v141 ^ v142 ^ v143 ^
            v144 ^ v145 ^ v146 ^ v147 ^ v148 ^ v149 ^ v150 ^ v151 ^ v152 ^ v153 ^ v154 ^ v155 ^ v156 ^ v157 ^ v158 ^ v159 ^ v160 ^ v161 ^
            v162 ^ v163 ^ v164 ^ v165 ^ v166 ^ v167 ^ v168 ^ v169 ^ v170 ^ v171 ^ v172 ^ v173 ^ v174 ^ v175 ^ v176 ^ v177 ^ v178 ^ v179 ^
            v180 ^ v181 ^ v182 ^ v183 ^ v184 ^ v185 ^ v186 ^ v187 ^ v188 ^ v189 ^ v190 ^ v191 ^ v192 ^ v193 ^ v194 ^ v195 ^ v196 ^ v197 ^
            v198 ^ v199 ^ v200 ^ v201 ^ v202 ^ v203 ^ v204 ^ v205 ^ v206 ^ v207 ^ v208 ^ v209 ^ v210 ^ v211 ^ v212 ^ v213 ^ v214 ^ v215 ^
            v216 ^ v217 ^ v218 ^ v219 ^ v220 ^ v221 ^ v222 ^ v223 ^ v224 ^ v225 ^ v226 ^ v227 ^ v228 ^ v229 ^ v230 ^ v231 ^ v232 ^ v233 ^
            v234 ^ v235 ^ v236 ^ v237 ^ v238 ^ v239 ^ v240 ^ v241 ^ v242 ^ v243 ^ v244 ^ v245 ^ v246 ^ v247 ^ v248 ^ v249 ^ v250 ^ v251 ^
            v252 ^ v253 ^ v254 ^ v255 ^ v256 ^ v257 ^ v258 ^ v259 ^ v260 ^ v261 ^ v262 ^ v263 ^ v264 ^ v265 ^ v266 ^ v267 ^ v268 ^ v269 ^
            v270 ^ v271 ^ v272 ^ v273 ^ v274 ^ v275 ^ v276 ^ v277 ^ v278 ^ v279 ^ v280 ^ v281 ^ v282 ^ v283 ^ v284 ^ v285 ^ v286 ^ v287 ^
            v288 ^ v289 ^ v290 ^ v291 ^ v292 ^ v293 ^ v294 ^ v295 ^ v296 ^ v297 ^ v298 ^ v299 ^ v300 ^ v301 ^ v302 ^ v303 ^ v304 ^ v305 ^
            v306 ^ v307 ^ v308 ^ v309 ^ v310 ^ v311 ^ v312 ^ v313 ^ v314 ^ v315 ^ v316 ^ v317 ^ v318 ^ v319 ^ v320 ^ v321 ^ v322 ^ v323 ^
            v324 ^ v325 ^ v326 ^ v327 ^ v328 ^ v329 ^ v330 ^ v331 ^ v332 ^ v333 ^ v334 ^ v335 ^ v336 ^ v337 ^ v338 ^ v339 ^ v340 ^ v341 ^
            v342 ^ v343 ^ v344 ^ v345 ^ v346 ^ v347 ^ v348 ^ v349 ^ v350 ^ v351 ^ v352 ^ v353 ^ v354 ^ v355 ^ v356 ^ v357 ^ v358 ^ v359);
    }
}
